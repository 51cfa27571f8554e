import type { Schemas } from '@/api'
import { isSet } from '@/text/format'

export type Bundle = Schemas['Bundle']

/** The state of an application's bundles, and the first expiry of those that work. */
export function standingOf(bundles: Bundle[]): { state?: string; renewalDue: boolean; expireTime?: string } {
  const active = bundles.filter(({ state }) => state === 'active')
  const expiries = active.map(({ expireTime }) => expireTime).filter(isSet)
  const newestFirst = bundles.toSorted((a, b) => Date.parse(b.createTime ?? '') - Date.parse(a.createTime ?? ''))
  return {
    state: (active[0] ?? newestFirst[0])?.state,
    renewalDue: active.some(({ renewalDue }) => renewalDue),
    expireTime: expiries.toSorted((a, b) => Date.parse(a) - Date.parse(b))[0],
  }
}
