import { api, call, type Schemas, useList } from '@/api'
import { getForUpdate } from '@/api/client'
import { can, useHolds } from '@/session/permissions'
import { useUser } from '@/session/session'
import { splitList } from '@/text/format'
import { ancestor, lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { announce } from '@/ui/Announcements'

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

/** Creates the role, or adds to its grants. The controller merges grants on one resource. */
export async function addGrants(cluster: string, role: string, grants: Schemas['DataGrant'][]) {
  const roles = await rolesOf(cluster)
  const existing = roles.find((other) => other.role === role)
  if (existing) {
    const { resource, etag } = await getForUpdate(api.getDatabaseRole, existing.name)
    const body = { grants: [...(resource.grants ?? []), ...grants] }
    return call(api.updateDatabaseRole, existing.name, { body, headers: { 'If-Match': etag } })
  }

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

/** Gives the application with this full name access to a keyspace, as `csm db grant` does. */
export function GrantAccess({ application }: { application: string }) {
  const id = lastId(application)
  const tenant = ancestor(application, 'tenants')
  const clusters = useGrantableClusters(tenant)
  if (!clusters[0]) return null

  return (
    <Action
      operation={api.createDatabaseRole}
      name={clusters[0]}
      label="Grant access"
      small
      title={`Give ${id} access to a keyspace`}
      description={`Its bundles get the permissions of the database role ${id}. CSM creates that role if it is new.`}
      fields={[
        { key: 'cluster', label: 'Cluster', choices: clusters.map(lastId), required: true },
        { key: 'keyspace', label: 'Keyspace', placeholder: '* for all', required: true, half: true },
        { key: 'table', label: 'Table', placeholder: 'All', half: true },
        { key: 'permissions', label: 'Permissions', initial: 'SELECT, MODIFY', required: true },
      ]}
      doneText=""
      run={async ({ cluster, keyspace = '', table, permissions }) => {
        const grant = { keyspace, table: table || undefined, permissions: splitList(permissions) }
        const role = await addGrants(`${tenant}/clusters/${cluster}`, id, [grant])
        if (role.state === 'active') announce(`Granted ${id} access to ${keyspace}`)
        else announce(`The role ${id} is still ${role.state}: ${role.problem ?? 'the cluster is slow'}`, 'warn')
        return role
      }}
      command={({ cluster, keyspace, table, permissions }) => [
        'db',
        'grant',
        ['-c', cluster],
        ['--app', id],
        ['--keyspace', keyspace],
        ['--table', table],
        ['--permission', splitList(permissions).join(',')],
      ]}
    />
  )
}
