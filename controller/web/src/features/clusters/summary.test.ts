import { expect, test } from 'vitest'
import { countProved, type Node, nodeStatus, type Summary, verdictOf } from './summary'

const now = Date.parse('2030-01-01T00:00:00Z')
const proved = { name: 'main', state: 'proven', generation: 2, installed: 2, notAfter: '2030-02-01T00:00:00Z' }
const healthy = { state: 'active', liveness: 'running', agent: { connected: true, mode: 'manage' }, stores: [proved] }

test.each([
  ['Proved', {}],
  ['Stopped', { liveness: 'stopped' }],
  ['Starting', { liveness: 'starting' }],
  ['Unreachable', { liveness: 'unreachable' }],
  ['Unknown', { liveness: 'unknown' }],
  ['Not proved', { stores: [proved, { ...proved, state: 'installed-unproven' }] }],
  ['Not proved', { stores: [{ ...proved, state: 'a-state-of-a-later-release' }] }],
  ['Waiting', { stores: [{ ...proved, generation: 3 }] }],
  ['Expired', { stores: [proved, { ...proved, notAfter: '2030-01-01T01:00:00+02:00' }] }],
  ['Revoked', { stores: [{ ...proved, revoked: true }] }],
  ['Disconnected', { agent: { connected: false, mode: 'manage' } }],
  ['Not managed', { stores: [{ ...proved, state: 'foreign' }] }],
  ['No certificate', { stores: null }],
])('%s: %j', (text, change) => {
  expect(nodeStatus({ ...healthy, ...change } as unknown as Node, now).text).toBe(text)
})

test.each([
  [1, { conditions: [{ type: 'protection-lost', severity: 'error' }] }],
  [0, { conditions: [{ type: 'cql-plaintext' }, { type: 'internode-plaintext' }] }],
  [0, { liveness: 'stopped' }],
  [0, { stores: [] }],
])('%i proved with %j', (proved, change) => {
  expect(countProved([{ ...healthy, ...change } as unknown as Node])).toBe(proved)
})

test.each([undefined, { status: 'ok' }])('a cluster is unknown with %j', (summary) => {
  expect(verdictOf(summary as Summary | undefined).title).toBe('Unknown')
})
