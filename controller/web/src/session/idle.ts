import { useEffect } from 'react'
import { api, useList } from '@/api'
import { logOut } from './session'

// Tabs share the session, so they also share the time of the last input.
const storageKey = 'csm-last-input'
const inputs = ['pointerdown', 'keydown', 'wheel']

function noteInput() {
  localStorage.setItem(storageKey, String(Date.now()))
}

/** Logs out after the session's idle time without input. Live updates would otherwise keep an unattended page logged in. */
export function useIdleLogout() {
  const session = useList(api.listOwnSessions).data?.find(({ current }) => current)
  const idleTime = session && Date.parse(session.idleTime) - Date.parse(session.refreshTime)
  useEffect(() => {
    noteInput()
    for (const input of inputs) addEventListener(input, noteInput, { passive: true })
    return () => {
      for (const input of inputs) removeEventListener(input, noteInput)
    }
  }, [])
  useEffect(() => {
    if (!idleTime) return
    const timer = setInterval(() => {
      // If the controller is unreachable, the next check tries again.
      if (Date.now() - Number(localStorage.getItem(storageKey)) > idleTime) logOut({ stay: true }).catch(() => {})
    }, 15_000)
    return () => clearInterval(timer)
  }, [idleTime])
}
