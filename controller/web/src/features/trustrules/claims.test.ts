import { expect, test } from 'vitest'
import { claimsOf, linesOf } from './claims'

test('spaces around the equals sign belong to neither side', () => {
  const claims = claimsOf('repository = acme/orders\r\nsub=CN=a b\nrepository=acme/billing ')
  expect(claims).toEqual({ repository: ['acme/orders', 'acme/billing'], sub: ['CN=a b'] })
  expect(claimsOf(linesOf(claims).join('\n'))).toEqual(claims)
})
