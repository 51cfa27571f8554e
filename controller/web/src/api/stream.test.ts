import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Stream } from './stream'

beforeEach(() => vi.useFakeTimers())
afterEach(() => vi.useRealTimers())

async function subscribe() {
  const sockets: WebSocket[] = []
  const seen = { gaps: 0, refusals: 0, states: [] as string[], ages: [] as string[], reachable: true }
  const stream = new Stream({
    prepare: () => (seen.reachable ? Promise.resolve() : Promise.reject(new Error('unreachable'))),
    open: () => {
      const socket = { send() {}, close() {} } as unknown as WebSocket
      sockets.push(socket)
      return socket
    },
    onChange() {},
    onAge: (age) => seen.ages.push(age),
    onRefused: () => seen.refusals++,
    onGap: () => seen.gaps++,
    onConnection: ({ state }) => seen.states.push(state),
  })
  async function send(message: object) {
    await vi.advanceTimersByTimeAsync(1)
    sockets.at(-1)?.onmessage?.(new MessageEvent('message', { data: JSON.stringify(message) }))
  }
  await send({ type: 'SUBSCRIBED' })
  return { stream, sockets, seen, send }
}

test('each bookmark reports the age of the state', async () => {
  const { seen, send } = await subscribe()
  await send({ type: 'BOOKMARK', age: '20.000' })
  await send({ type: 'BOOKMARK' })
  expect(seen.ages).toEqual(['20.000', '0'])
})

test('a stream that fell behind subscribes again and reports the gap, without showing an outage', async () => {
  const { sockets, seen, send } = await subscribe()
  await send({ type: 'ERROR', object: { reason: 'gone', status: 410 } })
  await send({ type: 'SUBSCRIBED' })
  expect(sockets).toHaveLength(2)
  expect(seen).toMatchObject({ gaps: 2, refusals: 0, states: ['live', 'live'] })
})

test('a refused subscription is reported as such', async () => {
  const { seen, send } = await subscribe()
  await send({ type: 'ERROR', object: { reason: 'forbidden', status: 403 } })
  expect(seen).toMatchObject({ refusals: 1, states: ['live'] })
})

test('a silent line counts as lost until the controller answers again', async () => {
  const { seen, send } = await subscribe()
  seen.reachable = false
  await vi.advanceTimersByTimeAsync(40_000)
  expect(seen.states.at(-1)).toBe('lost')
  seen.reachable = true
  await vi.advanceTimersByTimeAsync(5000)
  await send({ type: 'SUBSCRIBED' })
  expect(seen.states.at(-1)).toBe('live')
})

test('a stopped stream does not reconnect', async () => {
  const { stream, sockets } = await subscribe()
  stream.stop()
  await vi.advanceTimersByTimeAsync(100_000)
  expect(sockets).toHaveLength(1)
})
