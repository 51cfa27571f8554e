import { expect, test } from 'vitest'
import { type Bundle, standingOf } from './standing'

const [early, late] = ['2030-01-01T00:00:00Z', '2030-06-01T00:00:00Z']
const revoked = { state: 'revoked', renewalDue: false, expireTime: '2029-01-01T00:00:00Z' }
const standing = (...bundles: object[]) => standingOf(bundles as unknown as Bundle[])

test('only the bundles that work give the expiry', () => {
  const due = { state: 'active', renewalDue: true, expireTime: early }
  const fresh = { state: 'active', renewalDue: false, expireTime: late }
  expect(standing(revoked, fresh, due)).toEqual(due)
  expect(standing(revoked)).toEqual({ state: 'revoked', renewalDue: false })
  expect(standing().state).toBeUndefined()
})
