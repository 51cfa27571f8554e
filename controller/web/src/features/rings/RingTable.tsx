import { Orbit } from 'lucide-react'
import { api, type List, type Schemas, useRead } from '@/api'
import { useHolds } from '@/session/permissions'
import { ancestor, lastId } from '@/text/names'
import { type Columns, ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Note } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { ringStatus } from './summary'

type Cluster = Schemas['Cluster']

export function RingStatus({ cluster }: { cluster: Cluster }) {
  const enabled = useHolds(ancestor(cluster.name, 'tenants'))(api.getDiagnosis)
  // Alerts are followed because time alone can change a condition.
  const system = useRead(api.getSystem, '', { follows: ['tenants/-/clusters', 'tenants/-/alerts'], enabled })
  const { tone, text } = ringStatus(cluster, system.error ? undefined : system.data)
  return <Status tone={tone}>{text}</Status>
}

const columns: Columns<Cluster> = {
  Ring: ({ name }) => (
    <>
      <NameLink name={name} />
      {!name.startsWith('tenants/default/') && <Note>Tenant {lastId(ancestor(name, 'tenants'))}</Note>}
    </>
  ),
  State: (cluster) => <RingStatus cluster={cluster} />,
  Agents: ({ connected, nodes, pushed }) => `${connected} of ${nodes} connected${pushed ? `, ${pushed} by push` : ''}`,
  Authority: (cluster) => <NameLink name={cluster.authority} />,
}

export function RingTable({ clusters }: { clusters: List<Cluster> }) {
  const hint = <Prose text="Run `csm cluster create`, then join an agent on each node. See docs/start/setup.md" />
  return (
    <ListTable
      label="Rings"
      list={clusters}
      columns={columns}
      empty={<Empty icon={Orbit} title="No rings yet" hint={hint} />}
    />
  )
}
