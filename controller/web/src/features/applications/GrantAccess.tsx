import { Group } from '@mantine/core'
import { api, call, type Schemas, useList } from '@/api'
import { getForUpdate } from '@/api/client'
import { can, useHolds } from '@/session/permissions'
import { useUser } from '@/session/session'
import { splitList } from '@/text/format'
import { ancestor, isWithin, lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { announce } from '@/ui/Announcements'
import { useDatabaseRoles } from '@/ui/pick'
import { withoutGrant } from './grants'

async function rolesOf(cluster: string) {
  const all: Schemas['DatabaseRole'][] = []
  let pageToken: string | undefined
  do {
    const page = await call(api.listDatabaseRoles, cluster, { query: { pageSize: 1000, pageToken } })
    all.push(...(page.items ?? []))
    pageToken = page.nextPageToken
  } while (pageToken)
  return all.filter(({ state }) => state === 'active' || state === 'pending')
}

type Grant = Schemas['DataGrant']

/** Creates the role, or adds to its grants. The controller merges grants on one resource. */
const addGrants = (cluster: string, role: string, grants: Grant[]) =>
  saveRole(cluster, role, grants, (old) => ({ grants: [...(old.grants ?? []), ...grants] }))

/** Creates the role, or leaves it only these grants. */
export const setGrants = (cluster: string, role: string, grants: Grant[]) =>
  saveRole(cluster, role, grants, () => ({ grants, memberOf: [] }))

async function changeRole(name: string, change: (old: Schemas['DatabaseRole']) => Schemas['DatabaseRoleChange']) {
  const { resource, etag } = await getForUpdate(api.getDatabaseRole, name)
  return call(api.updateDatabaseRole, name, { body: change(resource), headers: { 'If-Match': etag } })
}

async function saveRole(cluster: string, role: string, grants: Grant[], change: Parameters<typeof changeRole>[1]) {
  const roles = await rolesOf(cluster)
  const existing = roles.find((other) => other.role === role)
  if (existing) return changeRole(existing.name, change)

  const created = await call(api.createDatabaseRole, cluster, { body: { role, grants } })
  if (roles.some(({ memberOf }) => memberOf?.includes(role))) {
    announce(`Members of the dropped role ${role} lack this access until you apply the cluster's roles`, 'warn')
  }
  return created
}

/** The full names of the clusters in which the user may create roles. */
export function useGrantableClusters(tenant: string) {
  const user = useUser()
  const enabled = useHolds(tenant)(api.listClusters)
  const listed = useList(api.listClusters, tenant, { query: { pageSize: 1000 }, enabled }).data ?? []
  return listed.map(({ name }) => name).filter((name) => can(user, api.createDatabaseRole, name))
}

/** Gives a role access to a keyspace, as `csm db grant` does. `within` is the full name of a tenant or a cluster. */
export function GrantAccess({ role: fixed, within }: { role?: string; within: string }) {
  const tenant = ancestor(within, 'tenants')
  const clusters = useGrantableClusters(tenant).filter((name) => isWithin(name, within))
  if (!clusters[0]) return null

  return (
    <Action
      operation={api.createDatabaseRole}
      name={clusters[0]}
      label="Grant access"
      small
      title={`Give ${fixed ?? 'a role'} access to a keyspace`}
      description="The database role gets these permissions, and so do its bundles. CSM creates that role if it is new."
      fields={[
        { key: 'cluster', label: 'Cluster', choices: clusters.map(lastId), required: true },
        { key: 'id', label: 'Role', pick: useDatabaseRoles, required: true, when: () => !fixed },
        { key: 'keyspace', label: 'Keyspace', placeholder: '* for all', required: true, half: true },
        { key: 'table', label: 'Table', placeholder: 'All', half: true },
        { key: 'permissions', label: 'Permissions', initial: 'SELECT, MODIFY', required: true },
      ]}
      doneText=""
      run={async ({ cluster, id = fixed ?? '', keyspace = '', table, permissions }) => {
        const grant = { keyspace, table: table || undefined, permissions: splitList(permissions) }
        const role = await addGrants(`${tenant}/clusters/${cluster}`, id, [grant])
        if (role.state === 'active') announce(`Granted ${id} access to ${keyspace}`)
        else announce(`The role ${id} is still ${role.state}: ${role.problem ?? 'the cluster is slow'}`, 'warn')
        return role
      }}
      command={({ cluster, id = fixed, keyspace, table, permissions }) => [
        'db',
        'grant',
        ['-c', cluster],
        ['--role', id],
        ['--keyspace', keyspace],
        ['--table', table],
        ['--permission', splitList(permissions).join(',')],
      ]}
    />
  )
}

interface RoleProps {
  /** The role's full name in CSM, and its name in Cassandra. */
  name: string
  id: string
}

function describeTarget({ keyspace, table, function: routine, mbean }: Grant) {
  const place = keyspace === '*' ? 'All keyspaces' : keyspace
  return mbean ?? (routine === '*' ? `Functions of ${place}` : [place, table, routine].filter(Boolean).join('.'))
}

/** The grants of a role, each with the button that takes it away. */
export function GrantList({ grants, ...role }: RoleProps & { grants: Grant[] }) {
  return grants.map((grant) => (
    <Group key={describeTarget(grant)} gap="xs" mb={4} justify="space-between">
      <div>
        <b>{describeTarget(grant)}</b>: {grant.permissions?.join(', ')}
      </div>
      <RevokeAccess {...role} grant={grant} />
    </Group>
  ))
}

/** Takes a grant from a role, as `csm db revoke` does. A whole keyspace takes its functions along. */
function RevokeAccess({ name, id, grant }: RoleProps & { grant: Grant }) {
  const cluster = ancestor(name, 'clusters')
  const target = describeTarget(grant)
  return (
    <Action
      operation={api.updateDatabaseRole}
      name={name}
      label="Take away"
      small
      danger
      title={`Take ${target} from ${id}`}
      description="Its open sessions lose this access too."
      doneText=""
      run={async () => {
        const role = await changeRole(name, (old) => ({ grants: withoutGrant(old.grants ?? [], grant) }))
        if (role.state === 'active') announce(`Took ${target} from ${id}`)
        else announce(`The role ${id} is still ${role.state}: ${role.problem ?? 'the cluster is slow'}`, 'warn')
        return role
      }}
      command={() => [
        'db',
        'revoke',
        ['-c', lastId(cluster)],
        ['--role', id],
        ['--keyspace', grant.keyspace],
        ['--table', grant.table],
      ]}
    />
  )
}
