import { expect, test } from 'vitest'
import { type Change, newestOf, titleOf } from './changes'

test('the recent changes have the securing, and a rotation only once', () => {
  const changes = [
    { createTime: '2030-01-01T00:00:00Z', goal: 'secure' },
    { createTime: '2030-01-02T00:00:00Z', kind: 'root' },
    { createTime: '2030-01-03T00:00:00Z', waves: [], spec: { kind: 'shrink', owner: 'root-7' } },
    { createTime: '2030-01-04T00:00:00Z', waves: [], spec: { kind: 'renew' } },
  ]
  expect(newestOf(changes as unknown as Change[]).map(titleOf)).toEqual(['Renewal', 'CA rotation', 'Securing'])
})
