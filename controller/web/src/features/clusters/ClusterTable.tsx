import { Orbit } from 'lucide-react'
import type { List, Schemas } from '@/api'
import { useTenant } from '@/app/location'
import { useSummaries } from '@/session/diagnosis'
import { ancestor, lastId } from '@/text/names'
import { type Columns, ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Note } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { describeNodes, describeWork, verdictOf } from './summary'

type Cluster = Schemas['Cluster']

export function ClusterTable({ clusters }: { clusters: List<Cluster> }) {
  const { summaryOf } = useSummaries(useTenant())
  const columns: Columns<Cluster> = {
    Cluster: ({ name }) => (
      <>
        <NameLink name={name} />
        {!name.startsWith('tenants/default/') && <Note>Tenant {lastId(ancestor(name, 'tenants'))}</Note>}
      </>
    ),
    Verdict: ({ name, frozen }) => {
      const { state, title, tone } = verdictOf(summaryOf(name))
      return (
        <>
          <Status tone={tone}>{title}</Status>
          {frozen && state !== 'frozen' && <Note>Frozen</Note>}
        </>
      )
    },
    Nodes: ({ name, nodes }) => {
      const summary = summaryOf(name)
      if (!summary) return nodes
      return (
        <>
          {describeNodes(summary)}
          {summary.work && <Note>{describeWork(summary)}</Note>}
        </>
      )
    },
    'Next expiry': ({ name }) => <Time value={summaryOf(name)?.nextExpiry} />,
    Authority: (cluster) => <NameLink name={cluster.authority} />,
  }
  return (
    <ListTable
      label="Clusters"
      list={clusters}
      columns={columns}
      empty={
        <Empty
          icon={Orbit}
          title="No clusters yet"
          hint="Add one under Clusters, then paste one command on each node."
        />
      }
    />
  )
}
