import type { Schemas } from '@/api'
import { needsSetup } from '@/features/onboarding/stage'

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

/** How far the nodes are from serving certificates of the cluster's authority. */
export function describeSigning(
  authority: string,
  members: Schemas['Node'][] = [],
  rotation?: Pick<Schemas['Rotation'], 'authorityBefore' | 'authorityAfter' | 'phase'>,
) {
  const waiting = members.filter(needsSetup).length
  if (waiting === members.length) return 'to be signed'

  if (rotation && rotation.authorityBefore !== rotation.authorityAfter) {
    if (rotation.phase === 'reissue' || rotation.phase === 'undo-reissue') return 'partly signed'
    const served = ['reissued', 'retire'].includes(rotation.phase) ? rotation.authorityAfter : rotation.authorityBefore
    if (served !== authority) return 'to be signed'
  }
  return waiting > 0 ? 'partly signed' : 'signed'
}
