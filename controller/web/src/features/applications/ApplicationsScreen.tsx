import { Boxes } from 'lucide-react'
import { api, type Schemas, useList } from '@/api'
import { useTenant } from '@/app/location'
import { BundleStatus } from '@/features/bundles/BundleTable'
import { useCan, useHolds } from '@/session/permissions'
import { lastId } from '@/text/names'
import { Actor } from '@/ui/Actor'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { ConnectApplication } from './ConnectApplication'
import { RegisterApplication } from './EditApplication'
import { standingOf } from './standing'

type Application = Schemas['Application']

const namesCell = ({ dns, ips }: Application) => [...(dns ?? []), ...(ips ?? [])].join(', ') || null
const ownersCell = ({ owners }: Application) => <Actor actor={owners} />

export default function ApplicationsScreen() {
  const tenant = useTenant()
  // A developer has the permission only on their own applications, and so not at all before the first.
  const enabled = useHolds(tenant)(api.listApplications)
  const applications = useList(api.listApplications, tenant, { enabled })
  const bundles = useList(api.listBundles, tenant, {
    whole: true,
    follows: [`${tenant}/clusters`],
    enabled: useHolds(tenant)(api.listBundles),
  })
  const bundlesOf = (name: string) =>
    bundles.data?.filter(({ application }) => application && lastId(application) === lastId(name)) ?? []
  const hasAllBundles = !!bundles.data && !bundles.hasMore
  const hasNames = applications.data?.some(({ dns, ips }) => dns?.length || ips?.length)
  const hasOwners = applications.data?.some(({ owners }) => owners?.length)
  const hint = useCan(api.createApplication, tenant)
    ? 'Connect one to a secured cluster. If it needs only certificates, register it.'
    : 'Ask an operator to register your application with you as its owner.'
  return (
    <Page
      title="Applications"
      description="Get bundles and certificates for the programs that connect to Cassandra."
      actions={
        <>
          <RegisterApplication tenant={tenant} />
          <ConnectApplication tenant={tenant} />
        </>
      }
    >
      <Section>
        <ListTable
          label="Applications"
          list={enabled ? applications : { ...applications, data: [] }}
          empty={<Empty icon={Boxes} title="No applications yet" hint={hint} />}
          columns={{
            Application: ({ name, description }) => (
              <>
                <NameLink name={name} />
                <Note>{description}</Note>
              </>
            ),
            Bundles: ({ name }) => {
              const { state, renewalDue } = standingOf(bundlesOf(name))
              if (state) return <BundleStatus state={state} renewalDue={renewalDue} />
              return hasAllBundles ? 'None' : null
            },
            Expires: ({ name }) => <Time value={standingOf(bundlesOf(name)).expireTime} />,
            ...(hasNames ? { Names: namesCell } : {}),
            ...(hasOwners ? { Owners: ownersCell } : {}),
          }}
        />
      </Section>
    </Page>
  )
}
