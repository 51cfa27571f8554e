import type { Schemas } from '@/api'
import { ancestor, commonName } from '@/text/names'
import { planTitle } from '@/text/plans'
import { Status } from '@/ui/Status'

export type Approval = Schemas['Approval']

/** A gateway waits under the rules for certificates, but its request returns none. */
export const givesCertificate = ({ action, plan }: Approval) => action === 'issue' && !plan.name.includes('/gateways/')

export function titleOf(approval: Approval): string {
  const { plan, request } = approval
  // The plan of a revocation begins with the certificate's subject.
  const [revoked] = plan.effects ?? []
  if (ancestor(plan.name, 'certificates') && plan.verb === 'revoke' && revoked) return `Revoke ${commonName(revoked)}`
  if (!givesCertificate(approval)) return planTitle(plan)
  const { subject, dns } = (request.body ?? {}) as Partial<Schemas['IssueBody']>
  return `Certificate for ${subject || dns?.[0] || `the template ${plan.template}`}`
}

export function ApprovalStatus({ approval: { state } }: { approval: Approval }) {
  if (state === 'used') return <Status tone="ok">Completed</Status>
  return <Status state={state} tone={state === 'expired' ? 'idle' : state === 'approved' ? 'busy' : undefined} />
}
