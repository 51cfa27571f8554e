import { expect, test } from 'vitest'
import { stageOf } from './stage'

const foreign = { state: 'foreign', leafSha256: 'a', installed: 0, generation: 0 }
const node = {
  name: 'n1',
  state: 'active',
  agent: { connected: true, mode: 'manage' },
  instance: { running: true },
  names: {},
  stores: [foreign],
}
const blocker = (code: string) => ({ findings: [{ severity: 'blocker', code }] })
const trusting = { stores: [{ ...foreign, installed: 1, generation: 1 }] }

test.each([
  ['join', { state: 'pending' }, blocker('not-joined'), false],
  ['blocked', {}, blocker('store-not-writable'), false],
  ['names', {}, { ...blocker('names-lost'), missingNames: { dns: ['a.example'] } }, false],
  ['names', { instance: { listenAddress: '10.0.0.1' } }, {}, false],
  ['mode', { agent: { connected: true, mode: 'observe' } }, {}, false],
  ['secure', { stores: [], instance: { running: true, rpcAddress: '0.0.0.0' } }, {}, false],
  ['install', { stores: [{ state: 'absent' }], instance: {} }, {}, false],
  ['adopt', {}, blocker('jmx-restart-needed'), false],
  ['trust', {}, {}, true],
  ['restart', trusting, blocker('jmx-restart-needed'), true],
  ['replace', trusting, {}, true],
])('%s: %j, %j', (stage, change, report, onboarded) => {
  const given = [[{ ...node, ...change }], { nodes: [{ node: 'n1', ...report }] }, onboarded]
  expect(stageOf(...(given as unknown as Parameters<typeof stageOf>)).stage).toBe(stage)
})

test('a node without TLS does not hold up the adoption of the others', () => {
  const given = [[node, { ...node, name: 'n2', stores: [] }], {}, false]
  expect(stageOf(...(given as unknown as Parameters<typeof stageOf>))).toEqual({ stage: 'adopt', behind: [node] })
})
