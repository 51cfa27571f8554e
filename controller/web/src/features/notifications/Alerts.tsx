import { BellOff } from 'lucide-react'
import { api, useList } from '@/api'
import { useCan } from '@/session/permissions'
import { lastId } from '@/text/names'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Note, Section } from '@/ui/Page'
import { Detail, Prose } from '@/ui/Prose'
import { RemedyButton } from '@/ui/remedy/RemedyButton'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { AddSilence, SilenceAll } from './Silences'

const tones = { info: 'idle', low: 'idle', medium: 'warn', high: 'bad', critical: 'bad' } as const

/** The open alerts of a tenant, or those of the system if the tenant is ''. */
export function Alerts({ tenant }: { tenant: string }) {
  const alerts = useList<'listTenantAlerts' | 'listSystemAlerts'>(
    tenant ? api.listTenantAlerts : api.listSystemAlerts,
    tenant,
  )
  const silences = useCan(tenant ? api.createTenantSilence : api.createSystemSilence, tenant)
  const title = tenant ? 'Open alerts of this tenant' : 'Open alerts of the system'
  return (
    <Section title={title}>
      <ListTable
        label={title}
        list={alerts}
        bulk={silences && ((rows) => <SilenceAll tenant={tenant} alerts={rows} />)}
        values={{ Severity: ({ severity }) => [Object.keys(tones).indexOf(severity), severity] }}
        empty={<Empty icon={BellOff} title="No open alerts" />}
        columns={{
          Alert: ({ summary, remedy, command }) => (
            <>
              <Prose text={summary} />
              <Detail text={remedy} />
              <RemedyButton command={command} />
            </>
          ),
          Severity: ({ severity }) => <Status state={severity} tone={tones[severity]} />,
          Resource: ({ resource }) => <NameLink name={resource} />,
          Raised: ({ createTime }) => <Time value={createTime} />,
          '': (alert) =>
            alert.silence ? (
              <Note>Silenced by {lastId(alert.silence)}</Note>
            ) : (
              <AddSilence tenant={tenant} alert={alert} />
            ),
        }}
      />
    </Section>
  )
}
