import { api, type Operation, type OperationId, useList, useRead } from '@/api'
import { useScreenName } from '@/app/location'
import { useCan, useHolds } from '@/session/permissions'
import { useUser } from '@/session/session'
import { useTenants } from '@/session/tenants'
import { ancestor, isWithin, lastId, shortName, typedSubject } from '@/text/names'
import type { Values } from './Fields'

const useCurrentTenant = () => `tenants/${useTenants().current}`
const useOpenCluster = () => ancestor(useScreenName(), 'clusters')
const ids = (items: { name: string }[]) => items.map(({ name }) => lastId(name))

function useAll<Id extends OperationId>(operation: Operation<Id>, parent?: string) {
  const tenant = useCurrentTenant()
  return useList(operation, parent ?? tenant, { whole: true, enabled: useHolds(tenant)(operation) }).data ?? []
}

export const useAlertTypes = () => useAll(api.listTenantAlerts).map(({ type }) => type)
export const useApplications = () => ids(useAll(api.listApplications))
export const useAuthorities = () =>
  ids(useAll(api.listAuthorities).filter(({ state, noKey }) => state === 'active' && !noKey))
export const useClusterIds = () => ids(useAll(api.listClusters))
export const useChannels = () => ids(useAll(api.listTenantChannels))
export const useDatacenters = () =>
  useAll(api.listNodes, useOpenCluster()).flatMap(({ instance }) => instance.datacenter || [])
export const useGroups = () => ids(useAll(api.listGroups, ''))
export const useIssuers = () =>
  useAll(api.listAuthorities)
    .flatMap(({ issuers }) => issuers ?? [])
    .map(({ name }) => shortName(name))
export const useNodes = () => ids(useAll(api.listNodes, useOpenCluster()))
export const useRegions = () => ids(useAll(api.listRegions, ''))
export const useClustersAndNodes = () =>
  [...useAll(api.listClusters), ...useAll(api.listNodes, `${useCurrentTenant()}/clusters/-`)].map(({ name }) =>
    shortName(name),
  )
export const useRoles = () => ids(useAll(api.listTenantRoles))
export const useSystemAlertTypes = () => useAll(api.listSystemAlerts, '').map(({ type }) => type)
export const useSystemParts = () => ['system', ...useAll(api.listControllers, '').map(({ name }) => name)]
export const useTemplates = () => [
  'application',
  'server',
  ...useAll(api.listTemplates).map(({ name }) => lastId(ancestor(name, 'templates'))),
]
export const useUsers = () => useAll(api.listUsers, '').map(({ subject }) => typedSubject(subject))

/** The roles of the cluster that the form names, or else of the open one. */
export function useDatabaseRoles({ cluster }: Values) {
  const [tenant, open] = [useCurrentTenant(), useOpenCluster()]
  const name = cluster ? `${tenant}/clusters/${cluster}` : open
  const enabled = useCan(api.listDatabaseRoles, name || undefined)
  const roles = useList(api.listDatabaseRoles, name, { whole: true, enabled }).data ?? []
  // A developer may not list roles, and gets only their names.
  const requestable = useAll(api.listRequestableRoles).filter((role) => isWithin(role.name, name))
  return [...roles.filter(({ login }) => !login), ...requestable].map(({ role }) => role)
}

/** Users and groups. The role bindings name them to those who may not list the system's users. */
export const useSubjects = () => [
  ...useUsers(),
  ...[...useAll(api.listGroups, ''), ...useAll(api.listTenantRoleBindings)].map(({ subject }) => typedSubject(subject)),
]

/** A user can pass on only the permissions that they hold. */
export const usePermissions = () => [
  '*:get',
  '*:list',
  ...(useUser().grants ?? []).flatMap(({ permissions }) => permissions ?? []).sort(),
]

export function useProfiles() {
  const tenant = useCurrentTenant()
  const { data } = useRead(api.getAssessment, tenant, { enabled: useCan(api.getAssessment, tenant) })
  return data?.profiles?.map(({ id }) => id) ?? []
}

/** The clusters that a developer, who may not list clusters, knows from roles, gateways and bundles. */
export function useKnownClusters() {
  const inside = [...useAll(api.listRequestableRoles), ...useAll(api.listGateways, `${useCurrentTenant()}/clusters/-`)]
  const names = [
    ...inside.map(({ name }) => ancestor(name, 'clusters')),
    ...useAll(api.listBundles).map(({ cluster }) => cluster),
  ]
  return [...new Set(names)].map(lastId)
}
