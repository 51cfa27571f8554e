import { useQuery } from '@tanstack/react-query'
import { Orbit } from 'lucide-react'
import { api, type List, type Schemas, useRead } from '@/api'
import { useTenant } from '@/app/location'
import { type Diagnosis, diagnosisOptions, findingsOf } from '@/features/overview/diagnosis'
import { useWaiting } from '@/features/overview/useWaiting'
import { useHolds } from '@/session/permissions'
import { ancestor, lastId } from '@/text/names'
import { type Columns, ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Note } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { clusterStatus } from './summary'

type Cluster = Schemas['Cluster']

/** What `csm doctor` says about one cluster, or briefly about the open tenant. It is undefined while that is unknown. */
export function useDiagnosis(cluster?: string) {
  const tenant = useTenant()
  const { data, error } = useQuery({
    ...diagnosisOptions(tenant, cluster ? { cluster: lastId(cluster) } : undefined),
    enabled: useHolds(tenant)(api.getDiagnosis),
  })
  return error ? undefined : data
}

/** Returns the badge of a cluster of the open tenant. */
export function useClusterBadge(diagnosis: Diagnosis | undefined) {
  const enabled = useHolds(useTenant())(api.getDiagnosis)
  // Alerts are followed because time alone can change a condition.
  const system = useRead(api.getSystem, '', { follows: ['tenants/-/clusters', 'tenants/-/alerts'], enabled })
  const { tasks } = useWaiting()
  return (cluster: Cluster) => {
    const omitted = diagnosis?.omitted?.filter(({ clusters }) => clusters[cluster.name]) ?? []
    const findings = diagnosis && [...findingsOf(diagnosis, cluster.name), ...omitted]
    const { tone, text } = clusterStatus(cluster, system.error ? undefined : system.data, findings)
    const waits = tone === 'ok' && tasks.some(({ screen }) => screen === cluster.name)
    return waits ? <Status tone="warn">Waits for you</Status> : <Status tone={tone}>{text}</Status>
  }
}

export function ClusterTable({ clusters }: { clusters: List<Cluster> }) {
  const columns: Columns<Cluster> = {
    Cluster: ({ name }) => (
      <>
        <NameLink name={name} />
        {!name.startsWith('tenants/default/') && <Note>Tenant {lastId(ancestor(name, 'tenants'))}</Note>}
      </>
    ),
    State: useClusterBadge(useDiagnosis()),
    Agents: ({ connected, nodes, pushed }) =>
      `${connected} of ${nodes} connected${pushed ? `, ${pushed} by push` : ''}`,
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
