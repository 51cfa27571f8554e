import { KeyRound, Plus } from 'lucide-react'
import { api, type Schemas, useList } from '@/api'
import { useCan, useHolds } from '@/session/permissions'
import { useUser } from '@/session/session'
import { useTenants } from '@/session/tenants'
import type { Word } from '@/text/command'
import { filterValue } from '@/text/format'
import { actorName, ancestor, lastId, subjectOf } from '@/text/names'
import { Action, optionalReasonField } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { BulkAction } from '@/ui/BulkAction'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import type { Values } from '@/ui/Fields'
import { Section } from '@/ui/Page'
import { useSubjects } from '@/ui/pick'
import { Time } from '@/ui/Time'

// The operations of tenants and clusters differ only in their names, so those of tenants serve for both.
const operations = {
  system: { list: api.listSystemRoleBindings, grant: api.grantSystemRole, revoke: api.revokeSystemRole },
  other: { list: api.listTenantRoleBindings, grant: api.grantTenantRole, revoke: api.revokeTenantRole },
}

const inScope = (scope: string) =>
  scope === 'system' ? { ...operations.system, name: '' } : { ...operations.other, name: scope }

export function describeScope(scope: string): string {
  if (scope === 'system') return 'Whole system'
  const tenant = lastId(ancestor(scope, 'tenants'))
  return ancestor(scope, 'clusters') ? `Cluster ${lastId(scope)} of ${tenant}` : `Tenant ${tenant}`
}

function scopeFlag(scope: string): Word {
  return scope === 'system' ? '--system' : ['-c', lastId(ancestor(scope, 'clusters'))]
}

/** The role bindings in a scope and below it, of one subject or of all. */
export function Bindings({ scope, subject }: { scope: string; subject?: string }) {
  const { list, revoke, name } = inScope(scope)
  const enabled = useHolds(scope)(list)
  const bindings = useList<'listSystemRoleBindings' | 'listTenantRoleBindings'>(list, name, {
    query: { filter: subject && `subject=${filterValue(subject)}` },
    enabled,
  })
  const revokes = useHolds(scope)(revoke)
  if (!enabled) return null
  const actions = (
    <>
      <Grant subject={subject} systemWide />
      <Grant subject={subject} />
    </>
  )
  return (
    <Section title={subject ? 'Roles' : 'Who has which role'} actions={actions}>
      <ListTable<Schemas['RoleBinding']>
        label="Role bindings"
        list={bindings}
        bulk={revokes && !subject && ((rows) => <RevokeAll bindings={rows} />)}
        empty={
          <Empty
            icon={KeyRound}
            title="No role is granted"
            hint={subject && 'The user may still have roles through a group.'}
          />
        }
        columns={{
          ...(!subject && { 'User or group': (binding) => <Actor actor={binding.subject} /> }),
          Role: ({ role }) => lastId(role),
          Scope: (binding) => describeScope(binding.scope),
          Granted: ({ createTime }) => <Time value={createTime} />,
          Expires: ({ expireTime }) => (expireTime ? <Time value={expireTime} /> : 'Never'),
          '': ({ scope, role, subject }) => (
            <Action<'revokeSystemRole' | 'revokeTenantRole'>
              operation={inScope(scope).revoke}
              name={inScope(scope).name}
              label="Revoke"
              small
              danger
              title={`Revoke ${lastId(role)} from ${actorName(subject)}`}
              description={`${describeScope(scope)}. Open sessions lose the role at once.`}
              fields={[optionalReasonField]}
              body={() => ({ role, subject })}
              command={({ reason }) => [
                'access',
                'revoke',
                lastId(role),
                subject,
                scopeFlag(scope),
                ['--reason', reason],
              ]}
            />
          ),
        }}
      />
    </Section>
  )
}

/** Leaves out the user's own roles, without which the other requests would fail. */
function RevokeAll({ bindings }: { bindings: Schemas['RoleBinding'][] }) {
  const user = useUser()
  return (
    <BulkAction
      operation={api.revokeTenantRole}
      label="Revoke all"
      noun="role"
      danger
      description="Open sessions lose the roles at once. Your own roles are left out."
      targets={bindings
        .filter(({ subject }) => subject !== user.subject)
        .map(({ scope, role, subject }) => ({
          name: inScope(scope).name,
          operation: inScope(scope).revoke,
          title: `${lastId(role)} of ${actorName(subject)}`,
          role,
          subject,
        }))}
      fields={[optionalReasonField]}
      body={(_, { role, subject }) => ({ role, subject })}
    />
  )
}

function Grant({ subject, systemWide }: { subject?: string; systemWide?: boolean }) {
  const tenant = `tenants/${useTenants().current}`
  const scope = systemWide ? 'system' : tenant
  const { grant, name } = inScope(scope)
  const query = { pageSize: 1000 }
  const listRoles = systemWide ? api.listSystemRoles : api.listTenantRoles
  const roles = useList<'listSystemRoles' | 'listTenantRoles'>(listRoles, name, {
    query,
    enabled: useCan(listRoles, name),
  }).data
  const clusters = useList(api.listClusters, tenant, { query, enabled: useCan(api.listClusters, tenant) }).data ?? []
  const scopes = Object.fromEntries(
    [tenant, ...clusters.map((cluster) => cluster.name)].map((scope) => [scope, describeScope(scope)]),
  )
  const chosen = (values: Values) => ({ role: values.role ?? '', subject: subject ?? subjectOf(values.subject ?? '') })
  return (
    <Action<'grantSystemRole' | 'grantTenantRole'>
      operation={grant}
      name={name}
      nameOf={(values) => values.scope ?? name}
      label={systemWide ? 'Grant system-wide' : 'Grant a role'}
      confirmLabel="Grant"
      icon={systemWide ? undefined : Plus}
      small
      primary={!systemWide}
      fields={[
        {
          key: 'subject',
          label: 'User or group',
          pick: useSubjects,
          placeholder: 'alice, or group:corp/dbas',
          required: true,
          when: () => !subject,
        },
        {
          key: 'role',
          label: 'Role',
          choices: roles?.map((role) => lastId(role.name)),
          initial: 'viewer',
          required: true,
          half: !systemWide,
        },
        { key: 'scope', label: 'Scope', choices: scopes, half: true, when: () => !systemWide },
        { key: 'ttl', label: 'Expires after', placeholder: '8h', description: 'Leave it empty to keep the role' },
        optionalReasonField,
      ]}
      body={(values) => ({ ...chosen(values), ttl: values.ttl })}
      command={(values) => [
        'access',
        'grant',
        chosen(values).role,
        chosen(values).subject,
        scopeFlag(values.scope ?? scope),
        ['--ttl', values.ttl],
        ['--reason', values.reason],
      ]}
    />
  )
}
