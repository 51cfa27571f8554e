import { expect, test } from 'vitest'
import { createNewLogins } from './newLogins'

test('a role keeps its new password until the form has succeeded', () => {
  const { newLogin, forget } = createNewLogins()
  const first = newLogin('admin', 'old')
  expect(newLogin('admin', 'old')).toEqual(first)
  expect(newLogin('admin')).toEqual(first)

  forget()
  expect(newLogin('admin', 'old')).not.toEqual(first)
})

test('the new password is never the present one, even after a lost answer', () => {
  const { newLogin } = createNewLogins()
  const { password } = newLogin('admin', 'old')
  expect(newLogin('admin', password).password).not.toBe(password)
})
