import { useSyncExternalStore } from 'react'

// As OldAfter in controller/platform/staleness.
const oldAfterSeconds = 5

export interface OldState {
  /** When the controller's state was last current. It is absent if no leader has confirmed it since its start. */
  since?: string
}

let old: OldState | undefined
const listeners = new Set<() => void>()

/** Reads a value of the header CSM-Age. It returns undefined for a current state. */
export function oldStateOf(age: string, now: number): OldState | undefined {
  const seconds = Number(age)
  if (!Number.isFinite(seconds)) return {}
  return seconds > oldAfterSeconds ? { since: new Date(now - seconds * 1000).toISOString() } : undefined
}

/** Takes note of the age that a response or a bookmark reports. A response without one says nothing. */
export function noteAge(age: string | null) {
  if (age === null) return
  const next = oldStateOf(age, Date.now())
  if (!next && !old) return

  old = next
  for (const listener of listeners) listener()
}

function subscribe(listener: () => void) {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

/** Calls `listener` when the state becomes old, and when it is current again. The verdicts change then, without an event. */
export function onAgeChange(listener: () => void) {
  let wasOld = !!old
  return subscribe(() => {
    if (wasOld === !!old) return
    wasOld = !!old
    listener()
  })
}

/** Returns undefined while the controller's state is current. */
export function useOldState() {
  return useSyncExternalStore(subscribe, () => old)
}
