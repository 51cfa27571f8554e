import { expect, test } from 'vitest'
import { noteAge, oldStateOf, onAgeChange } from './age'

test.each([
  ['0.400', undefined],
  ['5.000', undefined],
  ['60.000', { since: '2030-01-01T11:59:00.000Z' }],
  ['unknown', {}],
])('the age %s', (age, want) => {
  expect(oldStateOf(age, Date.parse('2030-01-01T12:00:00Z'))).toEqual(want)
})

test('the page reads again once when the state becomes old, and once when it is current again', () => {
  let changes = 0
  const stop = onAgeChange(() => changes++)

  for (const age of ['0.1', '20', null, '35', 'unknown']) noteAge(age)
  expect(changes).toBe(1)

  for (const age of ['0', '0.2']) noteAge(age)
  expect(changes).toBe(2)
  stop()
})
