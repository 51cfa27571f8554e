import { Group } from '@mantine/core'
import { Building2, Plus } from 'lucide-react'
import { api, type Operation, type Schemas, useList } from '@/api'
import { WideFreeze } from '@/features/clusters/Freeze'
import { can } from '@/session/permissions'
import { useUser } from '@/session/session'
import type { Word } from '@/text/command'
import { splitList } from '@/text/format'
import { lastId } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import type { Field } from '@/ui/Fields'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section } from '@/ui/Page'
import { useRegions } from '@/ui/pick'
import { Status } from '@/ui/Status'

type Tenant = Schemas['Tenant']

const used = (usage?: number, quota?: number) => (quota && usage !== undefined ? `${usage} of ${quota}` : usage)

export default function TenantsScreen() {
  const tenants = useList(api.listTenants)
  const create = (
    <Action
      operation={api.createTenant}
      name=""
      label="New tenant"
      icon={Plus}
      primary
      fields={[
        { key: 'id', label: 'Name', placeholder: 'payments', required: true, half: true },
        { key: 'displayName', label: 'Display name', half: true },
        { key: 'regions', label: 'Bind to regions', type: 'list', pick: useRegions, placeholder: 'eu-west, eu-north' },
      ]}
      body={({ id = '', displayName, regions }) => ({ id, displayName, regions: splitList(regions) })}
      command={({ id = 'NAME', displayName, regions }) => [
        'tenant',
        'create',
        id,
        ['--display-name', displayName],
        ['--regions', splitList(regions).join(',') || undefined],
      ]}
    />
  )
  return (
    <Page title="Tenants" description="Each has its own clusters, authorities, rules and quotas." actions={create}>
      <WideFreeze scope="system" />
      <Section>
        <ListTable
          label="Tenants"
          list={tenants}
          empty={<Empty icon={Building2} title="No tenants" />}
          columns={{
            Tenant: ({ name, displayName, suspended }) => (
              <>
                <NameLink name={name} />
                <Note>{suspended?.reason ?? displayName}</Note>
              </>
            ),
            State: ({ state }) => <Status state={state} />,
            Regions: ({ name, regions, usage }) =>
              usage && <NameLink name={`${name}/residency`}>{regions?.join(', ') ?? 'All'}</NameLink>,
            Clusters: ({ usage, quota }) => used(usage?.clusters, quota.clusters),
            Nodes: ({ usage, quota }) => used(usage?.nodes, quota.nodes),
            Authorities: ({ usage, quota }) => used(usage?.authorities, quota.authorities),
            '': (tenant) => <Actions tenant={tenant} />,
          }}
        />
      </Section>
    </Page>
  )
}

const limits = [
  { key: 'clusters', label: 'Clusters', flag: '--max-clusters' },
  { key: 'nodes', label: 'Nodes', flag: '--max-nodes' },
  { key: 'authorities', label: 'Authorities', flag: '--max-cas' },
  { key: 'certificatesPerDay', label: 'Application certificates a day', flag: '--max-certificates-per-day' },
  { key: 'requestsPerSecond', label: 'Requests a second', flag: '--max-requests-per-second' },
] as const

function Actions({ tenant: { name, state, quota, etag } }: { tenant: Tenant }) {
  const id = lastId(name)
  const user = useUser()
  // A role in the tenant is not enough for these, or its administrator could lift its own limits.
  const lacks = (operation: Operation) => !can(user, operation, 'system')
  const change = (verb: string, label: string) => ({
    name,
    label,
    small: true,
    title: `${label} ${id}`,
    fields: [reasonField],
    body: ({ reason = '' }) => ({ reason }),
    command: ({ reason = '' }): Word[] => ['tenant', verb, id, ['--reason', reason]],
  })
  return (
    <Group gap="xs" justify="end">
      <Action
        operation={api.setTenantQuota}
        name={name}
        label="Quota"
        hidden={lacks(api.setTenantQuota)}
        edits={{ etag }}
        confirmLabel="Save"
        small
        title={`Quota of ${id}`}
        fields={limits.map(
          ({ key, label }): Field => ({
            key,
            label,
            type: 'number',
            placeholder: 'No limit',
            initial: quota[key]?.toString(),
            half: true,
          }),
        )}
        body={(values) => Object.fromEntries(limits.map(({ key }) => [key, Number(values[key] ?? 0)]))}
        command={(values) => [
          'tenant',
          'set-quota',
          id,
          ...limits.map(({ key, flag }): Word => [flag, Number(values[key] ?? 0)]),
        ]}
      />
      <Action
        {...change('suspend', 'Suspend')}
        operation={api.suspendTenant}
        danger
        hidden={lacks(api.suspendTenant) || state === 'suspended'}
      />
      <Action
        {...change('resume', 'Resume')}
        operation={api.resumeTenant}
        hidden={lacks(api.resumeTenant) || state !== 'suspended'}
      />
      <Action
        {...change('delete', 'Delete')}
        operation={api.deleteTenant}
        danger
        hidden={lacks(api.deleteTenant) || id === 'default' || state !== 'suspended'}
      />
    </Group>
  )
}
