import type { Schemas } from '@/api'
import { DataTable } from '@/ui/DataTable'
import { Section } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'

type Progress = Pick<Schemas['AccessRequest'], 'state' | 'problem' | 'drift' | 'proofs' | 'revived'>

/** The state of a role, or of the temporary access that it carries. */
export function RoleStatus({ of: { state, problem, drift, revived } }: { of: Progress }) {
  if (revived) return <Status tone="bad">Ended access may be back</Status>
  if (drift?.length) return <Status tone="warn">Changed outside CSM</Status>
  if (state === 'ending') return <Status tone={problem ? 'bad' : 'busy'} state={state} />
  return <Status state={state} />
}

/** Whether access still has its expiry ahead, and was not ended early. */
export const isGranted = ({ state }: Progress) => state === 'active' || state === 'pending'

export function Proofs({ of: { proofs } }: { of: Progress }) {
  if (!proofs?.length) return null
  return (
    <Section title="Proof of the end" description="Each node no longer finds the role, and its caches have expired.">
      <DataTable
        label="Proofs"
        rows={proofs}
        rowKey={({ node }) => node}
        columns={{
          Node: ({ node }) => node,
          'Data centre': ({ datacenter }) => datacenter,
          'No access from': ({ endTime }) =>
            endTime ? <Time value={endTime} exact /> : <Status tone="warn">Not proved</Status>,
        }}
      />
    </Section>
  )
}
