import { Group, Text } from '@mantine/core'
import { useNavigate } from '@tanstack/react-router'
import { FileBadge } from 'lucide-react'
import { api, type Schemas, useList, useRead } from '@/api'
import { useScreenName, useTenant } from '@/app/location'
import { NextForOwner } from '@/features/bundles/BundleActions'
import { BundleTable } from '@/features/bundles/BundleTable'
import { CreateBundle } from '@/features/bundles/CreateBundle'
import { namesOf, titleOf } from '@/features/certificates/describe'
import { Revoke, RevokeAll } from '@/features/certificates/Revoke'
import { useCan, useHolds } from '@/session/permissions'
import { filterValue } from '@/text/format'
import { lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Expiry, Time } from '@/ui/Time'
import { ConnectApplication } from './ConnectApplication'
import { EditApplication } from './EditApplication'
import { GrantAccess, GrantList, useGrantableClusters } from './GrantAccess'
import { Holders } from './Holders'
import { RequestCertificate } from './RequestCertificate'

type Application = Schemas['Application']

export default function ApplicationScreen() {
  const name = useScreenName()
  const tenant = useTenant()
  const collection = `${tenant}/applications`
  const navigate = useNavigate()
  const query = useRead(api.getApplication, name)
  const application = query.data
  const seesHolders = useCan(api.listHolders, name)
  const access = useRead(api.getApplicationAccess, name, { follows: [`${tenant}/clusters`] })
  const lacksAccess = access.data?.clusters?.length === 0
  const mayGrant = useGrantableClusters(tenant).length > 0
  const bundles = useList(api.listBundles, tenant, {
    query: { application: lastId(name) },
    follows: [`${tenant}/clusters`],
    enabled: useHolds(tenant)(api.listBundles),
  })
  const hasBundle = bundles.data?.some(({ state }) => state === 'active')
  return (
    <Page
      title={lastId(name)}
      parent={{ label: 'Applications', name: collection }}
      description={application?.description}
      actions={
        application && (
          <>
            <Action
              operation={api.deleteApplication}
              name={name}
              label="Delete"
              danger
              title={`Delete ${lastId(name)}`}
              command={() => ['app', 'delete', lastId(name)]}
              onDone={() => navigate({ to: `/${collection}` })}
            />
            <EditApplication application={application} />
            <RequestCertificate application={application} />
            <CreateBundle application={name} primary={!hasBundle && !(lacksAccess && mayGrant)} />
            <ConnectApplication tenant={tenant} application={name} hidden={!lacksAccess} />
          </>
        )
      }
    >
      <Loaded query={query}>
        {(application) => (
          <>
            {bundles.data?.map((bundle) => (
              <NextForOwner key={bundle.name} bundle={bundle} />
            ))}
            <Section title="What it may use" actions={<GrantAccess role={lastId(name)} within={tenant} />}>
              <Loaded query={access}>{({ clusters }) => <Grants id={lastId(name)} clusters={clusters ?? []} />}</Loaded>
            </Section>
            <Section title="Bundles" description="One file holds all that your driver needs to reach a cluster.">
              <BundleTable application={lastId(name)} />
            </Section>
            {seesHolders && <Holders application={name} />}
            <Certificates application={application} />
            <Section title="Registration" description="The owners can get certificates for these names only.">
              <Facts
                facts={{
                  Names: namesOf(application).map((name) => <div key={name}>{name}</div>),
                  Owners: application.owners?.length ? <Actor actor={application.owners} /> : 'None',
                  Authority: application.authority ? lastId(application.authority) : 'Any',
                  'Self-renewal': application.selfRenewal ? 'Allowed' : 'Not allowed',
                  'Names of nodes': application.allowNodeNames ? 'Allowed' : 'Refused',
                  Templates: application.templates?.join(', ') || 'Any',
                }}
              />
            </Section>
          </>
        )}
      </Loaded>
    </Page>
  )
}

function Grants({ id, clusters }: { id: string; clusters: Schemas['ClusterAccess'][] }) {
  if (clusters.length === 0) return <Text c="dimmed">CSM has granted it no keyspace. An operator can do that.</Text>

  const describe = ({ cluster, grants, memberOf, differs, unknown }: Schemas['ClusterAccess']) => (
    <>
      <GrantList name={`${cluster}/databaseRoles/${id}`} id={id} grants={grants ?? []} />
      {memberOf && <div>All that these roles may use: {memberOf.join(', ')}</div>}
      {!grants && !memberOf && (unknown ? 'Unknown: the cluster does not answer' : 'Nothing')}
      {differs && <Status tone="warn">The cluster differs from this</Status>}
    </>
  )
  return <Facts facts={Object.fromEntries(clusters.map((access) => [lastId(access.cluster), describe(access)]))} />
}

function Certificates({ application }: { application: Application }) {
  const filter = `application=${filterValue(lastId(application.name))}`
  const found = useList(api.listCertificates, useTenant(), { query: { filter, pageSize: 25 } })
  return (
    <Section title="Certificates">
      <ListTable
        label="Certificates"
        bulk={useHolds(useTenant())(api.revokeCertificate) && ((rows) => <RevokeAll certificates={rows} />)}
        list={found}
        empty={
          <Empty icon={FileBadge} title="No certificate yet" hint="Request one, then download it for your driver." />
        }
        columns={{
          Certificate: (certificate) => (
            <>
              <NameLink name={certificate.name}>{titleOf(certificate)}</NameLink>
              <Note>
                {certificate.algorithm} key, template {certificate.template}
              </Note>
            </>
          ),
          State: ({ state }) => <Status state={state} />,
          Issued: ({ createTime }) => <Time value={createTime} />,
          Expires: ({ notBefore, notAfter }) => <Expiry value={notAfter} from={notBefore} />,
          '': (certificate) => (
            <Group gap="xs" justify="end">
              <RequestCertificate application={application} renews={certificate} />
              <Revoke certificate={certificate} owner={application.name} small />
            </Group>
          ),
        }}
      />
    </Section>
  )
}
