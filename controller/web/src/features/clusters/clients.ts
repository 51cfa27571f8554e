import { api, type Schemas, useList } from '@/api'
import { titleOf } from '@/features/certificates/describe'
import { useHolds } from '@/session/permissions'
import { filterValue, groupBy } from '@/text/format'
import { ancestor, lastId, naturalOrder } from '@/text/names'

export type Client = Schemas['PlanClient']
type Reasons = Schemas['Reason'][] | null | undefined

/** A plan names a certificate by this many digits of its fingerprint. */
const idLength = 32

/** These exceptions are not one client each: they give up a whole check. */
export const waivers: Record<string, { title: string; risk: string } | undefined> = {
  unseen: {
    title: 'All clients that CSM cannot see',
    risk: 'Their number is unknown. Without this check, every application that does not trust the new CA loses access.',
  },
  more: {
    title: 'All clients that CSM has not checked',
    risk: 'Their number is unknown. Without this check, each one with only a certificate of the outgoing CA loses access.',
  },
  links: {
    title: 'All old connections between nodes',
    risk: 'Without this check, a connection may fail when it reopens.',
  },
}

/** A gate's message continues the name of its member or client. Equal messages become one. */
function sentence([first, ...rest]: [Schemas['Reason'], ...Schemas['Reason'][]]): string {
  return [first.node, rest.length > 0 && `(like ${rest.length} more)`, first.message].filter(Boolean).join(' ')
}

/** Separates the reasons that an exception can lift from all others. */
export function splitReasons(reasons: Reasons) {
  const clients = new Map<string, Client>()
  const others: Schemas['Reason'][] = []
  for (const reason of reasons ?? []) {
    const name = reason.except
    if (name) clients.set(name, { name, detail: sentence([reason]) })
    if (!name || (reason.code !== 'clients' && name !== 'unseen')) others.push(reason)
  }
  return {
    clients: [...clients.values()],
    others: groupBy(others, ({ message }) => message).map(([, same]) => ({ ...same[0], message: sentence(same) })),
  }
}

/** Groups the known clients by application. `authority` is the one that the cluster leaves. */
export function useClientGroups(clients: Client[], authority: string) {
  const tenant = ancestor(authority, 'tenants')
  const holds = useHolds(tenant)
  const needed = clients.length > 0
  const query = { filter: `state=active AND authority=${filterValue(lastId(authority))}` }
  const certificates = useList(api.listCertificates, tenant, {
    query,
    whole: true,
    enabled: needed && holds(api.listCertificates),
  })
  const bundles = useList(api.listBundles, tenant, { whole: true, enabled: needed && holds(api.listBundles) })
  const byId = new Map(certificates.data?.map((certificate) => [certificate.uid.slice(0, idLength), certificate]))

  function ownerOf({ name, seen }: Client): string {
    const certificate = byId.get(name)
    if (certificate) return lastId(certificate.application ?? '') || titleOf(certificate)
    const bundle = bundles.data?.find(({ versions }) => versions?.some(({ role }) => role === name))
    if (bundle) return lastId(bundle.application || bundle.name)
    return seen ? 'Unregistered clients' : 'Other clients'
  }
  const holders = [...(certificates.data ?? []), ...(bundles.data ?? [])].flatMap(
    ({ application }) => application || [],
  )
  return {
    /** The application behind a group, if it is one. */
    applicationOf: (owner: string) => holders.find((name) => lastId(name) === owner),
    loading: certificates.fetching && !certificates.data,
    groups: groupBy(
      clients.filter(({ name }) => !waivers[name]),
      ownerOf,
    ).sort(([a], [b]) => naturalOrder(a, b)),
  }
}
