import { Bell, BellOff } from 'lucide-react'
import { api, type Schemas, useList } from '@/api'
import { lastId, shortName } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { BulkAction } from '@/ui/BulkAction'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Note, Section } from '@/ui/Page'
import { useAlertTypes, useClustersAndNodes, useSystemAlertTypes, useSystemParts } from '@/ui/pick'
import { Time } from '@/ui/Time'

const argument = (tenant: string, id: string) => (tenant ? id : `system/${id}`)

/** The silences of a tenant, or those of the system if the tenant is ''. */
export function Silences({ tenant }: { tenant: string }) {
  const silences = useList<'listTenantSilences' | 'listSystemSilences'>(
    tenant ? api.listTenantSilences : api.listSystemSilences,
    tenant,
  )
  const title = tenant ? 'Silences of this tenant' : 'Silences of the system'
  return (
    <Section title={title} actions={<AddSilence tenant={tenant} />}>
      <ListTable
        label={title}
        list={silences}
        empty={<Empty icon={Bell} title="No silences" />}
        columns={{
          Silence: ({ name, creator, reason }) => (
            <>
              {lastId(name)}
              <Note>
                <Actor actor={creator} />: {reason}
              </Note>
            </>
          ),
          Resource: ({ resource }) => <NameLink name={resource} />,
          Alerts: ({ alertType }) => alertType || 'All',
          Ends: ({ expireTime }) => <Time value={expireTime} />,
          '': ({ name }) => (
            <Action
              operation={api.deleteTenantSilence}
              name={name}
              label="End"
              small
              title={`End the silence ${lastId(name)}`}
              command={() => ['notify', 'silence', 'delete', argument(tenant, lastId(name))]}
            />
          ),
        }}
      />
    </Section>
  )
}

/** Ends with a part of the alert's key, because nodes of different clusters often have the same name. */
const suggestedId = ({ name, type, resource }: Schemas['Alert']) =>
  `${`${type}-${lastId(resource)}`.slice(0, 56)}-${lastId(name).slice(0, 6)}`.toLowerCase().replace(/[^a-z0-9]+/g, '-')

const effect = 'People get no messages about these alerts. Those that are still open at the end are sent then.'
const durationField = { key: 'until', label: 'Duration', required: true, half: true, initial: '4h' }

/** The full name for a typed cluster or node, such as prod/n1. Other resources are typed in full. */
function resourceOf(tenant: string, typed = ''): string {
  return !tenant || !typed || typed.startsWith('tenants/')
    ? typed
    : `${tenant}/clusters/${typed.replace('/', '/nodes/')}`
}

export function AddSilence({ tenant, alert }: { tenant: string; alert?: Schemas['Alert'] }) {
  return (
    <Action<'createTenantSilence' | 'createSystemSilence'>
      operation={tenant ? api.createTenantSilence : api.createSystemSilence}
      name={tenant}
      label={alert ? 'Silence' : 'Add a silence'}
      icon={BellOff}
      small
      description={effect}
      fields={[
        { key: 'id', label: 'Name', required: true, half: true, initial: alert && suggestedId(alert) },
        durationField,
        {
          key: 'resource',
          label: 'Resource',
          required: true,
          initial:
            alert &&
            (resourceOf(tenant, shortName(alert.resource)) === alert.resource
              ? shortName(alert.resource)
              : alert.resource),
          pick: tenant ? useClustersAndNodes : useSystemParts,
          placeholder: tenant ? 'A cluster or a node' : 'system/controllers/NAME',
        },
        {
          key: 'alertType',
          label: 'Type of alerts',
          pick: tenant ? useAlertTypes : useSystemAlertTypes,
          placeholder: 'All',
          initial: alert?.type,
        },
        reasonField,
      ]}
      body={({ id = '', until = '', reason = '', resource, alertType }) => ({
        id,
        until,
        reason,
        resource: resourceOf(tenant, resource),
        alertType,
      })}
      command={({ id = 'NAME', until, reason, resource, alertType }) => [
        'notify',
        'silence',
        'create',
        argument(tenant, id),
        ['--resource', resourceOf(tenant, resource)],
        ['--alert', alertType],
        ['--until', until],
        ['--reason', reason],
      ]}
    />
  )
}

export function SilenceAll({ tenant, alerts }: { tenant: string; alerts: Schemas['Alert'][] }) {
  return (
    <BulkAction
      operation={api.createTenantSilence}
      label="Silence all"
      noun="alert"
      description={effect}
      targets={alerts
        .filter(({ silence }) => !silence)
        .map((alert) => ({
          name: tenant,
          operation: tenant ? undefined : api.createSystemSilence,
          title: shortName(alert.resource),
          alert,
        }))}
      fields={[durationField, reasonField]}
      body={({ until = '', reason = '' }, { alert }) => ({
        id: suggestedId(alert),
        until,
        reason,
        resource: alert.resource,
        alertType: alert.type,
      })}
    />
  )
}
