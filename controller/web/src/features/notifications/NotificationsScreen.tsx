import { BellOff } from 'lucide-react'
import { api, useList } from '@/api'
import { useTenant } from '@/app/location'
import { useCan, useHolds } from '@/session/permissions'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { Channels } from './Channels'

const tones = { info: 'idle', low: 'idle', medium: 'warn', high: 'bad', critical: 'bad' } as const

export default function NotificationsScreen() {
  const tenant = useTenant()
  return (
    <Page title="Notifications" description="Who is told when something is wrong, and whether the messages arrive.">
      {useHolds(tenant)(api.listTenantAlerts) && <Alerts tenant={tenant} />}
      {useCan(api.listTenantChannels, tenant) && <Channels tenant={tenant} />}
      {useCan(api.listSystemChannels, '') && <Channels tenant="" />}
    </Page>
  )
}

function Alerts({ tenant }: { tenant: string }) {
  const alerts = useList(api.listTenantAlerts, tenant)
  return (
    <Section title="Open alerts of this tenant">
      <ListTable
        label="Open alerts"
        list={alerts}
        empty={<Empty icon={BellOff} title="No open alerts" />}
        columns={{
          Alert: ({ summary, remedy }) => (
            <>
              <Prose text={summary} />
              <Note>{remedy && <Prose text={remedy} />}</Note>
            </>
          ),
          Severity: ({ severity }) => <Status state={severity} tone={tones[severity]} />,
          Resource: ({ resource }) => <NameLink name={resource} />,
          Raised: ({ createTime }) => <Time value={createTime} />,
        }}
      />
    </Section>
  )
}
