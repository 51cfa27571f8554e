import { Timer } from 'lucide-react'
import { api, type Schemas, useList } from '@/api'
import { actorName, ancestor } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { type Columns, ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Page, Section } from '@/ui/Page'
import { useDatabaseRoles } from '@/ui/pick'
import { Time } from '@/ui/Time'
import { ClusterLinks, useCluster } from './cluster'
import { isGranted, RoleStatus } from './Progress'

const columns: Columns<Schemas['AccessRequest']> = {
  Requester: ({ name, requester }) => <NameLink name={name}>{actorName(requester)}</NameLink>,
  Role: ({ role }) => role,
  State: (request) => <RoleStatus of={request} />,
  Expires: (request) => isGranted(request) && <Time value={request.expireTime} />,
  Reason: ({ reason }) => reason,
}

export default function RequestsScreen() {
  const cluster = useCluster()
  const requests = useList(api.listAccessRequests, cluster.name, {
    query: { pageSize: 1000 },
    follows: [`${cluster.name}/databaseRoles`, `${ancestor(cluster.name, 'tenants')}/bundles`],
  })
  const newestFirst = requests.data?.toSorted((a, b) => b.createTime.localeCompare(a.createTime))
  return (
    <Page
      title={`Temporary access to ${cluster.id}`}
      parent={cluster.parent}
      description={<ClusterLinks cluster={cluster.name} />}
      actions={
        <Action
          operation={api.createAccessRequest}
          name={cluster.name}
          label="Request access"
          primary
          description="A second person approves. The time starts when you then complete the request."
          fields={[
            { key: 'role', label: 'Cassandra role', pick: useDatabaseRoles, required: true, half: true },
            { key: 'duration', label: 'Duration', initial: '1h', placeholder: 'up to 24h', required: true, half: true },
            reasonField,
          ]}
          body={({ role = '', duration = '', reason = '' }) => ({ role, duration, reason })}
          command={({ role, duration, reason }) =>
            cluster.command('access', 'request', ['--role', role], ['--ttl', duration], ['--reason', reason])
          }
        />
      }
    >
      <Section>
        <ListTable
          label="Temporary access"
          values={{ State: ({ state }) => state }}
          list={{ ...requests, data: newestFirst }}
          columns={columns}
          empty={
            <Empty icon={Timer} title="No temporary access" hint="Requests that still wait are under Approvals." />
          }
        />
      </Section>
    </Page>
  )
}
