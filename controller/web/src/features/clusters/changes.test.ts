import { expect, test } from 'vitest'
import type { Schemas } from '@/api'
import { type Change, describeSigning, newestOf, titleOf } from './changes'

test('the recent changes have the securing, and a rotation only once', () => {
  const changes = [
    { createTime: '2030-01-01T00:00:00Z', goal: 'secure' },
    { createTime: '2030-01-02T00:00:00Z', kind: 'root' },
    { createTime: '2030-01-03T00:00:00Z', waves: [], spec: { kind: 'shrink', owner: 'root-7' } },
    { createTime: '2030-01-04T00:00:00Z', waves: [], spec: { kind: 'renew' } },
  ]
  expect(newestOf(changes as unknown as Change[]).map(titleOf)).toEqual(['Renewal', 'CA rotation', 'Securing'])
})

const proved = { stores: [{ state: 'proven', leafSha256: 'a', wantedSha256: 'a' }] } as Schemas['Node']
const plain = {} as Schemas['Node']
const inPhase = (phase: Schemas['Rotation']['phase']) => ({ authorityBefore: 'old', authorityAfter: 'new', phase })

test.each([
  ['to be signed', 'old', [], undefined],
  ['to be signed', 'old', [plain], undefined],
  ['partly signed', 'old', [proved, plain], undefined],
  ['signed', 'old', [proved], undefined],
  ['signed', 'old', [proved], inPhase('distribute')],
  ['to be signed', 'new', [proved], inPhase('distribute')],
  ['partly signed', 'new', [proved], inPhase('reissue')],
  ['signed', 'new', [proved], inPhase('reissued')],
  ['partly signed', 'old', [proved], inPhase('undo-reissue')],
])('case %#: the nodes are %s by %s', (want, authority, members, rotation) => {
  expect(describeSigning(authority, members, rotation)).toBe(want)
})
