import { Autocomplete, Stack } from '@mantine/core'
import { Database } from 'lucide-react'
import { api, useList } from '@/api'
import { useFilters, useTenant } from '@/app/location'
import { useHolds } from '@/session/permissions'
import { lastId } from '@/text/names'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Page, Section } from '@/ui/Page'
import { useKnownClusters } from '@/ui/pick'
import { ClusterLinks } from './cluster'

export default function DatabasesScreen() {
  const tenant = useTenant()
  const listsClusters = useHolds(tenant)(api.listClusters)
  const seesAccess = useHolds(tenant)(api.getClusterAccess)
  const clusters = useList(api.listClusters, tenant, { enabled: listsClusters })
  const known = useKnownClusters()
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
            columns={{ Cluster: ({ name }) => lastId(name), Access: ({ name }) => <ClusterLinks cluster={name} /> }}
          />
        ) : (
          <Stack maw={420}>
            <Autocomplete
              label="Cluster"
              description="The name of the cluster, such as prod-eu"
              data={known}
              value={cluster}
              onChange={(text) => setFilters({ cluster: text.trim() })}
            />
            {cluster && <ClusterLinks cluster={`${tenant}/clusters/${cluster}`} />}
          </Stack>
        )}
      </Section>
    </Page>
  )
}
