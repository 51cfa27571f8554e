import type { Schemas } from '@/api'

type Node = Schemas['Node']
type Store = Schemas['Store']
type Report = Pick<Schemas['Readiness'], 'nodes'>

export type Stage =
  | 'empty'
  | 'join'
  | 'connect'
  | 'blocked'
  | 'names'
  | 'mode'
  | 'stopped'
  | 'secure'
  | 'mixed'
  | 'adopt'
  | 'trust'
  | 'restart'
  | 'replace'
  | 'install'
  | 'prove'

const hasStore = (is: (store: Store) => boolean) => (node: Node) => !!node.stores?.some(is)
const isForeign = (store: Store) => !!store.leafSha256 && !store.wantedSha256
export const servesForeign = hasStore(isForeign)
export const servesForeignCql = hasStore((store) => isForeign(store) && !store.name.endsWith('/internode'))
export const lacksFiles = hasStore(({ state }) => state === 'absent')
const lacksTls = (node: Node) => !node.stores?.length
const neverProved = hasStore(({ state, provenSha256 }) => state !== 'proven' && !provenSha256)
const lagsBehind = hasStore(
  ({ installed, generation, unproved }) => installed === 0 || installed < generation || !!unproved,
)

/** Whether the node has yet to serve its first certificate of CSM. */
export const needsSetup = (node: Node) =>
  node.state !== 'revoked' && [lacksTls, servesForeign, lacksFiles, neverProved].some((is) => is(node))

const restartFinding = 'jmx-restart-needed'
const endsDuringSetup = [
  'not-joined',
  'names-lost',
  'names-required',
  'link-address-lost',
  'link-address-missing',
  restartFinding,
]

/** The names that each node has or needs today, and that its next certificate would lack. */
export function missingNames(nodes: Node[], report: Report) {
  return nodes.filter(needsSetup).flatMap((node) => {
    const { dns, ips } = report.nodes?.find((entry) => entry.node === node.name)?.missingNames ?? {}
    const { listenAddress, broadcastAddress, rpcAddress } = node.instance
    const addresses = [listenAddress, broadcastAddress, rpcAddress].flatMap(
      (text) => text?.match(/^[1-9]\d*(?:\.\d+){3}$/) ?? [],
    )
    const present = [...(node.names.dns ?? []), ...(node.names.ips ?? [])]
    const added = [...new Set([...(dns ?? []), ...(ips ?? []), ...addresses])].filter((name) => !present.includes(name))
    return added.length > 0 ? [{ node, added }] : []
  })
}

/** The first thing that the cluster lacks, and the nodes that lack it. */
export function stageOf(nodes: Node[], report: Report, onboarded: boolean): { stage: Stage; behind: Node[] } {
  const findingsOf = ({ name }: Node) => report.nodes?.find(({ node }) => node === name)?.findings ?? []
  const takeover = nodes.some(servesForeign)
  const unnamed = missingNames(nodes, report).map(({ node }) => node)
  const checks: [Stage, (node: Node) => boolean][] = [
    ['join', ({ state }) => state === 'pending'],
    ['connect', ({ agent }) => !agent.connected],
    [
      'blocked',
      (node) =>
        findingsOf(node).some(({ severity, code }) => severity === 'blocker' && !endsDuringSetup.includes(code)),
    ],
    ['names', (node) => unnamed.includes(node)],
    ['mode', ({ agent }) => agent.mode !== 'manage'],
    ['mixed', (node) => takeover && lacksFiles(node)],
    ['install', lacksFiles],
    ['stopped', ({ instance }) => !instance.running],
    ['secure', (node) => !takeover && lacksTls(node)],
    ['adopt', (node) => servesForeign(node) && !onboarded],
    ['trust', (node) => servesForeign(node) && (lagsBehind(node) || !!node.claim)],
    ['restart', (node) => takeover && findingsOf(node).some(({ code }) => code === restartFinding)],
    ['replace', servesForeign],
    ['prove', needsSetup],
  ]
  const open = nodes.filter(needsSetup)
  return (
    checks.map(([stage, lacks]) => ({ stage, behind: open.filter(lacks) })).find(({ behind }) => behind.length > 0) ?? {
      stage: 'empty',
      behind: [],
    }
  )
}
