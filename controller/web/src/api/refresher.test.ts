import { QueryClient, QueryObserver } from '@tanstack/react-query'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Refresher } from './refresher'

beforeEach(() => vi.useFakeTimers())
afterEach(() => vi.useRealTimers())

/** A screen that shows the server's version. Each response takes a second. */
function openScreen() {
  const server = { version: 1, requests: 0 }
  const client = new QueryClient()
  const observer = new QueryObserver(client, {
    queryKey: ['nodes'],
    meta: { follows: ['tenants/a/clusters/prod/nodes'] },
    queryFn: () => {
      server.requests++
      return new Promise((resolve) => setTimeout(resolve, 1000, server.version))
    },
  })
  observer.subscribe(() => {})
  return { server, refresher: new Refresher(client), shown: () => observer.getCurrentResult().data }
}

test('a change during the first request is not lost', async () => {
  const { server, refresher, shown } = openScreen()
  server.version = 2
  refresher.add('tenants/a/clusters/prod/nodes/n1')
  await vi.runAllTimersAsync()
  expect(shown()).toBe(2)
})

test('a flood of changes costs few requests and ends with the newest state', async () => {
  const { server, refresher, shown } = openScreen()
  for (let i = 0; i < 1000; i++) {
    server.version++
    refresher.add(`tenants/a/clusters/prod/nodes/n${i}`)
    await vi.advanceTimersByTimeAsync(10)
  }
  await vi.advanceTimersByTimeAsync(20_000)
  expect(shown()).toBe(server.version)
  expect(server.requests).toBeLessThan(6)
})

test('other changes cost nothing, unless some may have been missed', async () => {
  const { server, refresher } = openScreen()
  refresher.add('tenants/a/clusters/test/nodes/n1')
  await vi.advanceTimersByTimeAsync(20_000)
  expect(server.requests).toBe(1)
  refresher.addEverything()
  await vi.advanceTimersByTimeAsync(20_000)
  expect(server.requests).toBe(2)
})
