import type { Schemas } from '@/api'

export type Change = Schemas['Rollout'] | Schemas['Rotation'] | Schemas['Migration']

const goals = {
  secure: 'Securing',
  restart: 'Rolling restart',
  'mutual-tls': 'Turning on mutual TLS',
  logins: 'Turning on logins',
}

const rollouts: Record<string, string> = {
  renew: 'Renewal',
  leaf: 'New certificates',
  trust: 'Truststore update',
  shrink: 'Removal of old CAs',
  back: 'Rollback of certificates',
}

const rotations: Record<string, string> = {
  root: 'CA rotation',
  rekey: 'Rotation of the issuing CA',
  algorithm: 'Change of the key algorithm',
  peer: 'Rotation of the peer CA',
  takeover: 'Take-over',
}

export function titleOf(change: Change): string {
  if ('goal' in change) return goals[change.goal]
  if ('waves' in change) return rollouts[change.spec.kind] ?? 'Rollout'
  return rotations[change.kind] ?? 'Rotation'
}

/** The ten newest changes. The rollouts that a rotation starts are part of it, and are left out. */
export function newestOf(changes: Change[]): Change[] {
  return changes
    .filter((change) => !('waves' in change && change.spec.owner))
    .toSorted((a, b) => Date.parse(b.createTime) - Date.parse(a.createTime))
    .slice(0, 10)
}

/** Whether a change waits for one of these entries in the controller's catalogue of causes. */
export function hasCause(reasons: Schemas['Reason'][] | null | undefined, ...codes: string[]): boolean {
  return !!reasons?.some(({ cause }) => codes.some((code) => [cause?.code, cause?.case, cause?.wayOn].includes(code)))
}
