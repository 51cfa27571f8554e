import { expect, test } from 'vitest'
import { endangered, planTitle } from './plans'

test('a plan names what it is about', () => {
  expect(endangered('tenants/a/trustDomains/prod/rotations')).toBe('prod')
  expect(endangered('tenants/a/trustDomains/prod/rotations/r1')).toBe('prod')
  expect(endangered('tenants/a/clusters/prod/database')).toBe('prod')
  expect(endangered('tenants/a/clusters/prod/nodes/n1')).toBe('n1')
  expect(planTitle({ verb: 'set', name: 'tenants/a/approvalRules' })).toBe('Set approval rules')
})
