import { Progress } from '@mantine/core'
import { ListChecks } from 'lucide-react'
import { api, type Schemas, useList } from '@/api'
import { useTenant } from '@/app/location'
import { useCan } from '@/session/permissions'
import { capitalize } from '@/text/format'
import { lastId } from '@/text/names'
import { Action, optionalReasonField } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { type Columns, ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { Note, Page, Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'

const columns: Columns<Schemas['Job']> = {
  Job: ({ name, title, error }) => (
    <>
      {capitalize(title)}
      <Note>{error ? <Prose text={[error.message, error.remedy].filter(Boolean).join('; ')} /> : lastId(name)}</Note>
    </>
  ),
  State: ({ state, cancelling, progress: { done, total, step } }) => (
    <div>
      <Status state={state}>{cancelling ? 'Cancelling' : undefined}</Status>
      {state === 'running' && total > 0 && (
        <Progress value={(100 * done) / total} size="sm" my={6} aria-label="Progress" />
      )}
      {state === 'running' && <Note>{step}</Note>}
    </div>
  ),
  'Started by': ({ actor }) => <Actor actor={actor} />,
  Started: ({ createTime }) => <Time value={createTime} />,
  '': ({ name, state, cancelling }) => {
    // A job's name is its path, so the operations of tenants' jobs serve for the system's too.
    const change = (verb: string, label: string) => ({
      name,
      label,
      small: true,
      title: `${label}: ${lastId(name)}`,
      fields: [optionalReasonField],
      command: ({ reason }: { reason?: string }) => [
        'job',
        verb,
        lastId(name),
        ...(reason ? ['--reason', reason] : []),
      ],
    })
    return (
      <>
        <Action
          {...change('abort', 'Cancel the job')}
          operation={api.cancelJob}
          danger
          hidden={cancelling || (state !== 'queued' && state !== 'running')}
        />
        <Action
          {...change('retry', 'Retry')}
          operation={api.retryJob}
          hidden={state !== 'failed' && state !== 'cancelled'}
        />
      </>
    )
  },
}

export default function JobsScreen() {
  const tenant = useTenant()
  const query = { pageSize: 25 }
  const systemWide = useCan(api.listSystemJobs, '')
  const ofSystem = useList(api.listSystemJobs, '', { query, enabled: systemWide })
  const ofTenant = useList(api.listJobs, tenant, { query })
  const empty = <Empty icon={ListChecks} title="No jobs" />
  return (
    <Page
      title="Jobs"
      description="Long-running work, such as backups. A job continues on another controller if its own fails."
    >
      {systemWide && (
        <Section title="System">
          <ListTable label="Jobs of the system" list={ofSystem} columns={columns} empty={empty} />
        </Section>
      )}
      <Section title={`Tenant ${lastId(tenant)}`}>
        <ListTable label="Jobs of the tenant" list={ofTenant} columns={columns} empty={empty} />
      </Section>
    </Page>
  )
}
