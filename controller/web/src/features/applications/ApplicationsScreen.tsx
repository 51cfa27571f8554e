import { Boxes } from 'lucide-react'
import { api, useList } from '@/api'
import { useTenant } from '@/app/location'
import { useCan, useHolds } from '@/session/permissions'
import { actorName } from '@/text/names'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section } from '@/ui/Page'
import { ConnectApplication } from './ConnectApplication'
import { RegisterApplication } from './EditApplication'

export default function ApplicationsScreen() {
  const tenant = useTenant()
  // A developer has the permission only on their own applications, and so not at all before the first.
  const enabled = useHolds(tenant)(api.listApplications)
  const applications = useList(api.listApplications, tenant, { enabled })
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
            Names: ({ dns, ips }) => [...(dns ?? []), ...(ips ?? [])].join(', ') || null,
            Owners: ({ owners }) => owners?.map(actorName).join(', '),
          }}
        />
      </Section>
    </Page>
  )
}
