import { useDebouncedValue } from '@mantine/hooks'
import { api, type Operation, useList } from '@/api'
import { titleOf } from '@/features/certificates/describe'
import { useHolds } from '@/session/permissions'
import { useTenants } from '@/session/tenants'
import { label, matches } from '@/text/format'
import { shortName } from '@/text/names'
import { useEntries } from './entries'
import type { Filters } from './location'

export interface Result {
  kind: string
  title: string
  detail?: string
  to: string
  search?: Filters
}

const perKind = 5

/** What the user may open in the current tenant, by a part of its name. The controller searches the certificates. */
export function useSearchResults(text: string) {
  const tenants = useTenants()
  const tenant = `tenants/${tenants.current}`
  const holds = useHolds(tenant)
  const [query] = useDebouncedValue(text, 150)
  const all = (operation: Operation) => ({ whole: true, enabled: !!text && holds(operation) })
  const lists = {
    clusters: useList(api.listClusters, tenant, all(api.listClusters)),
    nodes: useList(api.listNodes, `${tenant}/clusters/-`, all(api.listNodes)),
    applications: useList(api.listApplications, tenant, all(api.listApplications)),
    people: useList(api.listUsers, '', all(api.listUsers)),
  }
  const searches = text.length >= 3 && holds(api.searchCertificates)
  const certificates = useList(api.searchCertificates, tenant, {
    query: { query, pageSize: perKind },
    enabled: searches && query.length >= 3,
  })
  const pages = useEntries().entries.flatMap(({ tabs }) =>
    tabs.map(
      ({ label, entry, to }): Result => ({ kind: 'Page', title: label, detail: entry === label ? '' : entry, to }),
    ),
  )
  if (!text) return { results: pages, busy: false, incomplete: [] }

  const result = (
    kind: string,
    name: string,
    details: (string | undefined)[] = [],
    title = shortName(name),
  ): Result => ({ kind, title, detail: details.filter(Boolean).join(' · '), to: `/${name}` })
  const best = (results: Result[] = []) =>
    results
      .filter(({ title, detail }) => matches(`${title} ${detail}`, text))
      .sort(
        (a, b) => Number(matches(b.title, text)) - Number(matches(a.title, text)) || a.title.length - b.title.length,
      )
      .slice(0, perKind)
  const view = (title: string, search: Filters): Result => ({
    ...result('Page', `${tenant}/certificates`, ['Certificates'], title),
    search,
  })
  const views = [
    view('Inventory', { scope: 'inventory' }),
    view('Expiry calendar', { scope: 'inventory', calendar: 'shown' }),
  ]
  const current = query === text && !certificates.outdated
  const search = { q: text }
  const results: Result[] = [
    ...best([...pages, ...(holds(api.listInventory) ? views : [])]),
    ...best(tenants.all.filter((id) => id !== tenants.current).map((id) => result('Tenant', `tenants/${id}`, [], id))),
    ...best(lists.clusters.data?.map(({ name }) => result('Cluster', name))),
    ...best(
      lists.nodes.data?.map(({ name, instance, names }) =>
        result('Node', name, [instance.listenAddress, names.dns?.[0]]),
      ),
    ),
    ...best(lists.applications.data?.map(({ name, description }) => result('Application', name, [description]))),
    ...best(
      lists.people.data?.map((user) => result('Person', user.name, [user.displayName, user.email], user.username)),
    ),
    ...((searches && current && certificates.data) || []).map((found) =>
      result('Certificate', found.name, [label(found.state)], titleOf(found)),
    ),
    ...(searches
      ? [{ kind: 'Search', title: `All certificates with “${text}”`, to: `/${tenant}/certificates`, search }]
      : []),
    { kind: 'Search', title: `“${text}” in the manual`, to: '/manual', search },
  ]
  return {
    results,
    busy:
      (searches && !current) || [...Object.values(lists), certificates].some(({ fetching, data }) => fetching && !data),
    incomplete: [
      ...Object.entries(lists).flatMap(([kind, { error, hasMore }]) => (error || hasMore ? [kind] : [])),
      ...(searches && certificates.error ? ['certificates'] : []),
    ],
  }
}
