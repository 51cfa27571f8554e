import { useDocumentVisibility } from '@mantine/hooks'
import { useEffect, useEffectEvent, useState } from 'react'
import { isWithin } from '@/text/names'
import { noteAge, onAgeChange } from './age'
import { call, sessionChanges } from './client'
import { whoami } from './generated/operations'
import { Problem } from './problem'
import { queryClient } from './queries'
import { Refresher } from './refresher'
import { type Connection, Stream } from './stream'

export type { Connection }

const refresher = new Refresher(queryClient)
onAgeChange(() => refresher.addEverything())

const readUserAgain = () => sessionChanges.dispatchEvent(new Event('change'))

/** Asks who the user is. That renews the session's cookie if needed, and notices a session that has ended. */
async function checkSession() {
  try {
    return await call(whoami)
  } catch (error) {
    if (error instanceof Problem && error.status === 401) readUserAgain()
    throw error
  }
}

const pollEvery = 5000

/**
 * Keeps all queries current while the tab is visible. A hidden tab costs the controller nothing.
 * `watched` are the scopes whose changes the stream shows to the user. A developer has only their applications there.
 */
export function useLiveUpdates(watched: string[], tenant: string, grants: unknown): Connection {
  const visible = useDocumentVisibility() === 'visible'
  const isStreamed = (name: string) => watched.some((scope) => scope === 'system' || isWithin(name, scope))
  const streamed = useStream(visible && watched.length > 0)

  // Few users may see a change of their own roles in the stream, so everyone asks.
  const polled = usePolling(visible, async () => {
    const now = await checkSession()
    if (JSON.stringify(now.grants) !== JSON.stringify(grants)) readUserAgain()
    if (!isStreamed(tenant)) await refreshExcept(isStreamed)
  })
  return watched.length > 0 ? streamed : polled
}

function useStream(isOn: boolean): Connection {
  const [connection, setConnection] = useState<Connection>({ state: 'connecting' })
  useEffect(() => {
    if (!isOn) return
    const stream = new Stream({
      // A browser does not say why a WebSocket was refused.
      prepare: checkSession,
      open: () => new WebSocket(`${location.origin.replace(/^http/, 'ws')}/v1/stream`),
      onChange: (name) => (isAboutAccess(name) ? refresher.addEverything() : refresher.add(name)),
      onGap: () => refresher.addEverything(),
      onRefused: readUserAgain,
      onConnection: setConnection,
      onAge: noteAge,
    })
    return () => stream.stop()
  }, [isOn])
  return connection
}

function usePolling(isOn: boolean, ask: () => Promise<void>): Connection {
  const [lostSince, setLostSince] = useState<string>()
  const askNow = useEffectEvent(ask)
  useEffect(() => {
    if (!isOn) return
    let lastAnswer = new Date()
    let isAsking = false

    async function poll() {
      if (isAsking) return
      isAsking = true
      try {
        await askNow()
        lastAnswer = new Date()
        setLostSince(undefined)
      } catch {
        setLostSince(lastAnswer.toISOString())
      }
      isAsking = false
    }
    const timer = setInterval(poll, pollEvery)
    return () => clearInterval(timer)
  }, [isOn])
  return lostSince ? { state: 'lost', since: lostSince } : { state: 'live' }
}

/** It also leaves out what the controller has refused, because each repeat would add a line to the audit log. */
function refreshExcept(isStreamed: (name: string) => boolean) {
  return queryClient.invalidateQueries({
    predicate: ({ meta, queryKey, state: { error } }) => {
      const [own] = (meta?.follows as string[] | undefined) ?? []
      if (own === undefined || queryKey[0] === 'session') return false
      return !isStreamed(own) && !(error instanceof Problem && !error.temporary)
    },
  })
}

/** Whether a change can alter what the user may see, and so every list. */
function isAboutAccess(name: string): boolean {
  return /\/(roleBindings|roles|groups|applications)\/[^/]+$/.test(name)
}
