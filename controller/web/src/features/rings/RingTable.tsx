import { Orbit } from 'lucide-react'
import type { List, Schemas } from '@/api'
import { count } from '@/text/format'
import { ancestor, lastId } from '@/text/names'
import { type Columns, ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Note } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Status } from '@/ui/Status'

type Cluster = Schemas['Cluster']

export function RingStatus({ cluster }: { cluster: Cluster }) {
  if (cluster.state !== 'active') return <Status state={cluster.state} />
  if (cluster.moving?.length) return <Status tone="busy">{count(cluster.moving.length, 'node')} changing</Status>
  if (cluster.nodes === 0) return <Status tone="idle">No nodes</Status>
  const disconnected = cluster.nodes - cluster.connected - (cluster.pushed ?? 0)
  if (disconnected > 0) return <Status tone="warn">{disconnected} disconnected</Status>
  return <Status state="active" />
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
