import { useDocumentVisibility } from '@mantine/hooks'
import { useEffect, useState } from 'react'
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

/** Which changes in the open tenant the stream shows to the user. A developer sees only those of their applications. */
export type Events = 'all' | 'some' | 'none'

const pollEvery = 5000

/** Keeps all queries current while the tab is visible. A hidden tab costs the controller nothing. */
export function useLiveUpdates(events: Events, grants: unknown): Connection {
  const visible = useDocumentVisibility() === 'visible'
  const streamed = useStream(visible && events !== 'none')
  const polled = usePolling(visible, events !== 'all', JSON.stringify(grants))
  return events === 'none' ? polled : streamed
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

/** Asks for what the stream hides. Few users may see a change of their own roles there, and some see no change at all. */
function usePolling(isOn: boolean, withData: boolean, knownGrants: string): Connection {
  const [lostSince, setLostSince] = useState<string>()
  useEffect(() => {
    if (!isOn) return
    let lastAnswer = new Date()
    let isAsking = false

    async function poll() {
      if (isAsking) return
      isAsking = true
      try {
        const { grants } = await checkSession()
        lastAnswer = new Date()
        setLostSince(undefined)
        if (JSON.stringify(grants) !== knownGrants) readUserAgain()
        if (withData) await refreshPermitted()
      } catch {
        setLostSince((since) => since ?? lastAnswer.toISOString())
      }
      isAsking = false
    }
    const timer = setInterval(poll, pollEvery)
    return () => clearInterval(timer)
  }, [isOn, withData, knownGrants])
  return lostSince ? { state: 'lost', since: lostSince } : { state: 'live' }
}

/** Each repeat of a refused request would add a line to the audit log. */
function refreshPermitted() {
  return queryClient.invalidateQueries({
    predicate: ({ meta, queryKey, state: { error } }) =>
      !!meta?.follows && queryKey[0] !== 'session' && !(error instanceof Problem && error.status === 403),
  })
}

/** Whether a change can alter what the user may see, and so every list. */
function isAboutAccess(name: string): boolean {
  return /\/(roleBindings|roles|groups|applications)\/[^/]+$/.test(name)
}
