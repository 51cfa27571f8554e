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

/** Renews the session's cookie if needed, because a browser does not say why a WebSocket was refused. */
async function checkSession() {
  try {
    await call(whoami)
  } catch (error) {
    if (error instanceof Problem && error.status === 401) readUserAgain()
    throw error
  }
}

/** Keeps all queries current while the tab is visible. A hidden tab costs the controller nothing. */
export function useLiveUpdates(allowed: boolean): Connection {
  const [connection, setConnection] = useState<Connection>({ state: 'connecting' })
  const visible = useDocumentVisibility() === 'visible'
  useEffect(() => {
    if (!visible || !allowed) return
    const stream = new Stream({
      prepare: checkSession,
      open: () => new WebSocket(`${location.origin.replace(/^http/, 'ws')}/v1/stream`),
      onChange: (name) => (isAboutAccess(name) ? refresher.addEverything() : refresher.add(name)),
      onGap: () => refresher.addEverything(),
      onRefused: readUserAgain,
      onConnection: setConnection,
      onAge: noteAge,
    })
    return () => stream.stop()
  }, [visible, allowed])
  return allowed ? connection : { state: 'off' }
}

/** Whether a change can alter what the user may see, and so every list. */
function isAboutAccess(name: string): boolean {
  return /\/(roleBindings|roles|groups|applications)\/[^/]+$/.test(name)
}
