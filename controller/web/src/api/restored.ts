import { useSyncExternalStore } from 'react'

let state: string | null = null
const listeners = new Set<() => void>()

/** Takes note of what a response says about a restore. Refusals and logins do not say whether the system is held. */
export function noteRestored(response: Response) {
  const said = response.headers.get('CSM-Restored')
  if (said === state || (!said && (!response.ok || response.url.includes('/v1/auth')))) return
  state = said
  for (const listener of listeners) listener()
}

function subscribe(listener: () => void) {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

/** Returns "held", "rehearsal", or null for a system that works normally. */
export function useRestored() {
  return useSyncExternalStore(subscribe, () => state)
}
