import { expect, test } from 'vitest'
import { parseGrants } from './parseGrants'

test('a line names a role and its keyspaces', () => {
  expect(parseGrants(['a=b = shop, CREATE'])).toEqual([{ role: 'a=b', keyspaces: ['shop', 'CREATE'] }])
})

test.each(['shop', '=shop', 'orders='])('%s is refused', (line) => {
  expect(() => parseGrants([line])).toThrow('like orders=shop')
})
