import { Group, SegmentedControl } from '@mantine/core'
import { FileBadge, SearchX } from 'lucide-react'
import { api, useList } from '@/api'
import { type Filters, useFilters, useTenant } from '@/app/location'
import { ImportCertificates, Inventory } from '@/features/discovery/Inventory'
import { useHolds } from '@/session/permissions'
import { filterValue } from '@/text/format'
import { lastId, shortName } from '@/text/names'
import { Actor } from '@/ui/Actor'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { ChoiceFilter, SearchFilter } from '@/ui/FilterBar'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Expiry, Time } from '@/ui/Time'
import { type Certificate, namesOf, titleOf } from './describe'
import { RevokeAll, RevokeSerial } from './Revoke'

function filterOf({ state, cluster, authority, expires }: Filters): string {
  const equal = Object.entries({ state, cluster, authority }).flatMap(([field, value]) =>
    value ? [`${field}=${filterValue(value)}`] : [],
  )
  const window = expires ? [`notAfter<${filterValue(expires)}`, ...(state ? [] : ['state=active'])] : []
  return [...equal, ...window].join(' AND ')
}

export default function CertificatesScreen() {
  const tenant = useTenant()
  const holds = useHolds(tenant)
  const [{ scope }, setFilters] = useFilters()
  const isInventory = holds(api.listCertificates) ? scope === 'inventory' : holds(api.listInventory)
  return (
    <Page
      title="Certificates"
      description={
        isInventory
          ? 'What was issued, found in files or seen on the network.'
          : "What this tenant's authorities have issued."
      }
      actions={
        <>
          <RevokeSerial tenant={tenant} />
          <ImportCertificates />
        </>
      }
    >
      <Section>
        {holds(api.listCertificates) && holds(api.listInventory) && (
          <SegmentedControl
            aria-label="Scope"
            mb="sm"
            value={isInventory ? 'inventory' : 'issued'}
            onChange={(value) => setFilters({ scope: value === 'inventory' ? value : undefined })}
            data={[
              { value: 'issued', label: 'Issued by CSM' },
              { value: 'inventory', label: 'Whole inventory' },
            ]}
          />
        )}
        {isInventory ? <Inventory /> : <Issued tenant={tenant} />}
      </Section>
    </Page>
  )
}

function Issued({ tenant }: { tenant: string }) {
  const [filters] = useFilters()
  const query = filters.q?.trim()
  const filter = filterOf(filters)
  const hidesInternal = !query && !filters.internal
  const certificates = useList<'listCertificates' | 'searchCertificates'>(
    query ? api.searchCertificates : api.listCertificates,
    tenant,
    {
      query: {
        query,
        filter: [filter, hidesInternal && 'internal=false'].filter(Boolean).join(' AND '),
        orderBy: filters.order,
        pageSize: 25,
      },
    },
  )
  const empty =
    query || filter ? (
      <Empty
        icon={SearchX}
        title="No certificate matches"
        hint="Try a part of a name, a whole serial, or the first eight digits of a fingerprint."
      />
    ) : (
      <Empty
        icon={FileBadge}
        title="No certificates yet"
        hint="They appear here when a node joins or an application requests one."
      />
    )
  return (
    <>
      <FilterRow tenant={tenant} authority={filters.authority} />
      <ListTable
        label="Certificates"
        ownSearch
        values={{ Name: titleOf }}
        bulk={useHolds(tenant)(api.revokeCertificate) && ((rows) => <RevokeAll certificates={rows} />)}
        list={certificates}
        empty={empty}
        columns={{
          Name: (certificate) => <CertificateName certificate={certificate} />,
          State: ({ state }) => <Status state={state} />,
          Owner: (certificate) => {
            const owner = certificate.node || certificate.application
            return owner ? <NameLink name={owner} /> : <Actor actor={certificate.actor} />
          },
          Issuer: ({ issuer }) => shortName(issuer),
          Issued: ({ createTime }) => <Time value={createTime} />,
          Expires: ({ notBefore, notAfter }) => <Expiry value={notAfter} from={notBefore} />,
        }}
      />
    </>
  )
}

export function CertificateName({ certificate }: { certificate: Certificate }) {
  const title = titleOf(certificate)
  const others = namesOf(certificate).filter((name) => name !== title && !name.startsWith('spiffe://'))
  return (
    <>
      <NameLink name={certificate.name}>{title}</NameLink>
      {others.length > 0 && (
        <Note>
          {others.slice(0, 3).join(', ')}
          {others.length > 3 && ` and ${others.length - 3} more`}
        </Note>
      )}
    </>
  )
}

function FilterRow({ tenant, authority }: { tenant: string; authority?: string }) {
  const clusters =
    useList(api.listClusters, tenant, { query: { pageSize: 1000 }, enabled: useHolds(tenant)(api.listClusters) })
      .data ?? []
  const clusterChoices = Object.fromEntries(clusters.map(({ name }) => [lastId(name), lastId(name)]))
  return (
    <Group gap="xs" mb="lg">
      <SearchFilter label="Search by name, serial or fingerprint" />
      <ChoiceFilter
        param="state"
        label="State"
        choices={{ '': 'Any state', active: 'Active', revoked: 'Revoked', expired: 'Expired' }}
      />
      <ChoiceFilter
        param="expires"
        label="Expiry"
        choices={{ '': 'Any expiry', '7d': 'Within 7 days', '30d': 'Within 30 days', '90d': 'Within 90 days' }}
      />
      {clusters.length > 0 && (
        <ChoiceFilter param="cluster" label="Cluster" choices={{ '': 'Any cluster', ...clusterChoices }} />
      )}
      {authority && (
        <ChoiceFilter
          param="authority"
          label="Authority"
          choices={{ '': 'Any authority', [authority]: `Signed by ${authority}` }}
        />
      )}
      <ChoiceFilter
        param="internal"
        label="Probes and logins of CSM"
        choices={{ '': 'Without CSM’s own', shown: 'With CSM’s own' }}
      />
      <ChoiceFilter param="order" label="Order" choices={{ '': 'Newest first', notAfter: 'Next to expire' }} />
    </Group>
  )
}
