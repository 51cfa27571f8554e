import { Group } from '@mantine/core'
import { Plus, Send } from 'lucide-react'
import { api, useList } from '@/api'
import { splitList } from '@/text/format'
import { lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import type { Values } from '@/ui/Fields'
import { Notice } from '@/ui/Notice'
import { Note, Section } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'

const types = {
  email: 'Email',
  webhook: 'Webhook',
  slack: 'Slack',
  pagerduty: 'PagerDuty',
  syslog: 'Syslog',
  cef: 'CEF',
  ocsf: 'OCSF',
}

const secrets: Record<string, string> = {
  email: 'SMTP password',
  webhook: 'Signing secret',
  slack: 'URL of the incoming webhook',
  pagerduty: 'Integration key',
  ocsf: 'Bearer token',
}

/** The channels of a tenant, or those of the system if the tenant is ''. */
export function Channels({ tenant }: { tenant: string }) {
  const channels = useList<'listTenantChannels' | 'listSystemChannels'>(
    tenant ? api.listTenantChannels : api.listSystemChannels,
    tenant,
  )
  const title = tenant ? 'Channels of this tenant' : 'Channels of the system'
  const argument = (id: string) => (tenant ? id : `system/${id}`)
  return (
    <Section title={title} actions={<CreateChannel tenant={tenant} argument={argument} />}>
      <ListTable
        label={title}
        list={channels}
        empty={
          <Empty
            icon={Send}
            title="No channels"
            hint="Add one to get expiry warnings and alerts by email, chat or pager."
          />
        }
        columns={{
          Channel: ({ name, type, to, url }) => (
            <>
              {lastId(name)}
              <Note>{[types[type], to?.join(', ') || url].filter(Boolean).join(' · ')}</Note>
            </>
          ),
          State: ({ state, problem }) => (
            <div>
              <Status state={state}>{state === 'ok' ? 'OK' : undefined}</Status>
              <Note>{problem}</Note>
            </div>
          ),
          'Last delivery': ({ deliverTime }) => (deliverTime ? <Time value={deliverTime} /> : 'None yet'),
          '': ({ name }) => (
            <Group gap="xs" justify="end">
              <Action
                operation={api.testTenantChannel}
                name={name}
                label="Test"
                confirmLabel="Send"
                small
                title={`Send a test message to ${lastId(name)}`}
                command={() => ['notify', 'test', argument(lastId(name))]}
                showResult={({ controller }) => (
                  <Notice tone="ok" role="status" title={`The receiver accepted the message from ${controller}`} />
                )}
              />
              <Action
                operation={api.deleteTenantChannel}
                name={name}
                label="Delete"
                small
                danger
                title={`Delete the channel ${lastId(name)}`}
                command={() => ['notify', 'delete', argument(lastId(name))]}
              />
            </Group>
          ),
        }}
      />
    </Section>
  )
}

function CreateChannel({ tenant, argument }: { tenant: string; argument: (id: string) => string }) {
  const isEmail = ({ type }: Values) => type === 'email'
  const secretOf = (values: Values) => values[`secret-${values.type}`]
  return (
    <Action<'createTenantChannel' | 'createSystemChannel'>
      operation={tenant ? api.createTenantChannel : api.createSystemChannel}
      name={tenant}
      label="Add a channel"
      icon={Plus}
      small
      description="For the form of each URL, for rules and for private CAs, see docs/guides/notifications.md"
      fields={[
        { key: 'id', label: 'Name', required: true, half: true },
        { key: 'type', label: 'Type', choices: types, half: true },
        { key: 'url', label: 'URL', required: true, when: ({ type }) => type !== 'slack' && type !== 'pagerduty' },
        { key: 'from', label: 'Sender', required: true, half: true, when: isEmail },
        { key: 'to', label: 'Recipients', required: true, half: true, when: isEmail },
        { key: 'username', label: 'SMTP login', when: isEmail },
        ...Object.entries(secrets).map(([type, label]) => ({
          key: `secret-${type}`,
          label,
          type: 'password' as const,
          autoComplete: 'new-password',
          when: (values: Values) => values.type === type,
        })),
      ]}
      body={(values) => {
        const { id = '', type = '', url, from, to, username } = values
        return { id, type, url, from, username, to: to ? splitList(to) : undefined, secret: secretOf(values) }
      }}
      command={(values) => [
        'notify',
        'create',
        argument(values.id ?? 'NAME'),
        ['--type', values.type],
        ['--url', values.url],
        ['--from', values.from],
        ['--to', splitList(values.to).join(',')],
        ['--username', values.username],
        ['--secret-file', secretOf(values) && 'FILE'],
      ]}
    />
  )
}
