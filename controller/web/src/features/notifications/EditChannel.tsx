import { Plus } from 'lucide-react'
import type { Schemas } from '@/api'
import { api } from '@/api'
import type { Word } from '@/text/command'
import { apiCommand } from '@/text/command'
import { splitList } from '@/text/format'
import { lastId } from '@/text/names'
import { onlyCertificates } from '@/text/pem'
import { Action } from '@/ui/Action'
import type { Field, Values } from '@/ui/Fields'

type Channel = Schemas['Channel']

export const channelTypes = {
  email: 'Email',
  webhook: 'Webhook',
  slack: 'Slack',
  teams: 'Microsoft Teams',
  pagerduty: 'PagerDuty',
  heartbeat: 'Heartbeat',
  syslog: 'Syslog',
  cef: 'CEF',
  ocsf: 'OCSF',
  splunk: 'Splunk HEC',
}

const withoutUrl = ['slack', 'teams', 'pagerduty', 'heartbeat']

const secrets: Record<string, string> = {
  email: 'SMTP password or OAuth client secret',
  webhook: 'Signing secret',
  slack: 'URL of the incoming webhook',
  pagerduty: 'Integration key',
  ocsf: 'Bearer token',
  teams: 'URL of the workflow',
  heartbeat: 'Ping URL',
  splunk: 'HEC token',
}

const severities = {
  '': 'The default of its type',
  info: 'Everything',
  low: 'Low and worse',
  medium: 'Medium and worse',
  high: 'High and critical',
  critical: 'Only critical',
}

function fieldsOf(channel?: Channel): Field[] {
  const only =
    (...types: string[]) =>
    (values: Values) =>
      types.includes(channel?.type ?? values.type ?? '')
  const email = (key: 'from' | 'username' | 'oauthUrl' | 'oauthClientId') => ({
    key,
    initial: channel?.[key],
    half: true,
    when: only('email'),
  })
  const secret = {
    type: 'password' as const,
    autoComplete: 'new-password',
    description: channel && 'Leave it empty to keep the stored one, unless a URL changes',
  }
  return [
    { key: 'url', label: 'URL', initial: channel?.url, required: true, when: (values) => !only(...withoutUrl)(values) },
    { ...email('from'), label: 'Sender', required: true },
    {
      key: 'to',
      label: 'Recipients',
      type: 'list',
      initial: channel?.to?.join('\n'),
      required: true,
      half: true,
      when: only('email'),
    },
    { ...email('username'), label: 'SMTP login', half: false },
    { ...email('oauthUrl'), label: 'OAuth token URL' },
    { ...email('oauthClientId'), label: 'OAuth client ID' },
    { ...secret, key: 'token', label: 'Bearer token', when: only('webhook', 'heartbeat') },
    ...Object.entries(secrets).map(([type, label]) => ({
      ...secret,
      key: `secret-${type}`,
      member: 'secret',
      label,
      when: only(type),
    })),
    {
      key: 'caCertificates',
      label: 'Private CA of the receiver (PEM)',
      type: 'file',
      description: channel?.caCertificates && 'Leave it empty to keep the stored one',
    },
  ]
}

function settingsOf(values: Values, type = values.type) {
  const { url, from, to, username, oauthUrl, oauthClientId, token, caCertificates } = values
  return {
    url,
    from,
    username,
    oauthUrl,
    oauthClientId,
    to: to ? splitList(to) : undefined,
    token: token || undefined,
    secret: values[`secret-${type}`] || undefined,
    caCertificates: caCertificates ? onlyCertificates(caCertificates) : undefined,
  }
}

function flagsOf(values: Values, type = values.type): Word[] {
  return [
    ['--url', values.url],
    ['--from', values.from],
    ['--to', splitList(values.to).join(',')],
    ['--user', values.username],
    ['--oauth-url', values.oauthUrl],
    ['--oauth-client-id', values.oauthClientId],
    ['--bearer-file', values.token && 'FILE'],
    ['--secret-file', values[`secret-${type}`] && 'FILE'],
    ['--trust-file', values.caCertificates && 'FILE'],
  ]
}

/** Adds a channel to a tenant, or to the system if the tenant is ''. */
export function CreateChannel({ tenant }: { tenant: string }) {
  return (
    <Action<'createTenantChannel' | 'createSystemChannel'>
      operation={tenant ? api.createTenantChannel : api.createSystemChannel}
      name={tenant}
      label="Add a channel"
      icon={Plus}
      small
      description={`${tenant && 'A tenant’s channel reaches only allowed destinations. '}For the form of each URL, see docs/guides/notifications.md#channels`}
      fields={[
        { key: 'id', label: 'Name', required: true, half: true },
        { key: 'type', label: 'Type', choices: channelTypes, half: true },
        ...fieldsOf(),
      ]}
      body={(values) => ({ id: values.id ?? '', type: values.type ?? '', ...settingsOf(values) })}
      command={(values) => [
        'notify',
        'create',
        `${tenant ? '' : 'system/'}${values.id ?? 'NAME'}`,
        ['--type', values.type],
        ...flagsOf(values),
      ]}
    />
  )
}

export function EditChannel({ channel }: { channel: Channel }) {
  const { name, type } = channel
  // Rules that say more than a severity stay as they are.
  const [{ severity: initial = '', ...conditions } = {}, ...others] = channel.rules ?? []
  const simple = type !== 'heartbeat' && others.length === 0 && Object.keys(conditions).length === 0
  const rulesOf = ({ severity = initial }: Values) => (severity === initial ? undefined : [{ severity }])
  return (
    <Action
      operation={api.updateTenantChannel}
      name={name}
      label="Edit"
      confirmLabel="Save"
      small
      title={`Edit ${lastId(name)}`}
      edits={channel}
      fields={[
        ...fieldsOf(channel),
        { key: 'severity', label: 'Sends', choices: severities, initial, when: () => simple },
      ]}
      body={(values) => ({ ...settingsOf(values, type), rules: rulesOf(values) })}
      command={(values) =>
        rulesOf(values)
          ? apiCommand(`${name}:update`, {
              ...settingsOf(values, type),
              secret: undefined,
              token: undefined,
              rules: rulesOf(values),
            })
          : [
              'notify',
              'update',
              `${name.startsWith('system/') ? 'system/' : ''}${lastId(name)}`,
              ...flagsOf(values, type),
            ]
      }
    />
  )
}
