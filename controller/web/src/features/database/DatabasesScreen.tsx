import { Stack, TextInput } from '@mantine/core'
import { Database } from 'lucide-react'
import { api, useList } from '@/api'
import { useFilters, useTenant } from '@/app/location'
import { useHolds } from '@/session/permissions'
import { lastId } from '@/text/names'
import { type Columns, DataTable, ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Page, Section } from '@/ui/Page'
import { useKnownClusters } from '@/ui/pick'
import { ClusterLinks } from './cluster'

const columns: Columns<{ name: string }> = {
  Cluster: ({ name }) => lastId(name),
  Access: ({ name }) => <ClusterLinks cluster={name} />,
}

export default function DatabasesScreen() {
  const tenant = useTenant()
  const listsClusters = useHolds(tenant)(api.listClusters)
  const seesAccess = useHolds(tenant)(api.getClusterAccess)
  const clusters = useList(api.listClusters, tenant, { enabled: listsClusters })
  const known = useKnownClusters().map((id) => ({ name: `${tenant}/clusters/${id}` }))
  const [{ cluster = '' }, setFilters] = useFilters()
  return (
    <Page
      title="Database access"
      description="Cassandra roles, temporary access and access reviews of each cluster."
      actions={seesAccess && <NameLink name={`${tenant}/clusters/-/access`}>Who can get into any cluster</NameLink>}
    >
      <Section>
        {listsClusters ? (
          <ListTable
            label="Clusters"
            list={clusters}
            empty={<Empty icon={Database} title="No clusters" />}
            columns={columns}
          />
        ) : (
          <Stack>
            {known.length > 0 && <DataTable label="Clusters" rows={known} columns={columns} />}
            <TextInput
              label={known.length > 0 ? 'Another cluster' : 'Cluster'}
              description="The name of the cluster, such as prod-eu"
              maw={420}
              value={cluster}
              onChange={({ target }) => setFilters({ cluster: target.value.trim() })}
            />
            {cluster && <ClusterLinks cluster={`${tenant}/clusters/${cluster}`} />}
          </Stack>
        )}
      </Section>
    </Page>
  )
}
