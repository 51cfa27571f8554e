import type { Schemas } from '@/api'
import { day, groupBy, matches } from '@/text/format'
import { lastId, naturalOrder } from '@/text/names'

type Issuer = Schemas['Issuer']
type Use = Schemas['AuthorityUse']

/** The issuing CA that signs in the place of this one: as for the controller, the newest usable one of its region. */
export function successorOf(issuer: Issuer, all: Issuer[], now: number): Issuer | undefined {
  if (issuer.kind !== 'issuing') return undefined
  if (issuer.state !== 'active') return undefined

  return all
    .filter(({ kind, state }) => kind === 'issuing' && state === 'active')
    .filter(({ region }) => region === issuer.region)
    .filter(({ notBefore, notAfter }) => Date.parse(notBefore) <= now && Date.parse(notAfter) >= now + day)
    .filter(({ createTime }) => Date.parse(createTime) > Date.parse(issuer.createTime))
    .sort((a, b) => Date.parse(b.createTime) - Date.parse(a.createTime))[0]
}

/** One line of the picture. Without a cluster, it holds applications that have no bundle. */
export interface Branch {
  cluster?: string
  /** Why an authority other than the cluster's own signs for it. */
  note?: string
  applications: string[]
}

export interface Holders {
  clusters: Pick<Schemas['Cluster'], 'name' | 'authority' | 'state'>[]
  applications: Pick<Schemas['Application'], 'name' | 'authority'>[]
  bundles: Pick<Schemas['Bundle'], 'application' | 'cluster' | 'state'>[]
}

const isActive = ({ state }: { state: string }) => state === 'active'
const distinct = (names: string[]) => [...new Set(names)].sort(naturalOrder)

/** What an authority signs for. The authority '' has the applications without a bundle that may use any. */
export function branchesOf(authority: string, uses: Use[], { clusters, applications, bundles }: Holders): Branch[] {
  const active = bundles.filter(isActive)
  const bundlesOf = new Map(groupBy(active, ({ cluster }) => cluster))
  const own = clusters.filter((cluster) => cluster.authority === authority && cluster.state !== 'released')

  const branches = new Map<string, Branch>()
  for (const { name } of own) {
    const holders = bundlesOf.get(name)?.flatMap(({ application }) => application || []) ?? []
    branches.set(name, { cluster: name, applications: distinct(holders) })
  }
  for (const use of uses) {
    const note = noteOf(use)
    if (!note || !use.name) continue
    if (!branches.has(use.name)) branches.set(use.name, { cluster: use.name, note, applications: [] })
  }
  const sorted = [...branches].sort(([a], [b]) => naturalOrder(a, b)).map(([, branch]) => branch)

  const connected = new Set(active.map(({ application }) => application))
  const others = applications.filter((one) => (one.authority ?? '') === authority && !connected.has(one.name))
  const note = uses.some(({ kind }) => kind === 'certificate')
    ? 'It has signed certificates that are still valid'
    : undefined
  if (others.length === 0 && !note) return sorted
  return [...sorted, { applications: distinct(others.map(({ name }) => name)), note }]
}

function noteOf({ kind, case: situation }: Use): string | undefined {
  if (kind === 'internode') return 'Only its internode ports'
  if (situation === 'cql-ca') return 'Chosen for its CQL ports'
  if (situation === 'rotation') return 'During its rotation'
}

/** Keeps the clusters that match, with all their applications, and of the other clusters the applications that match. */
export function narrow(branches: Branch[], search: string): Branch[] {
  const fits = (name = '') => matches(lastId(name), search)
  return branches.flatMap((branch) => {
    if (fits(branch.cluster)) return [branch]
    const applications = branch.applications.filter(fits)
    return applications.length > 0 ? [{ ...branch, applications }] : []
  })
}
