import type { Schemas } from '@/api'
import { isSet } from '@/text/format'
import { naturalOrder } from '@/text/names'
import type { Tone } from '@/ui/Status'

export type Node = Schemas['Node']

/** The one thing to say about a node: its worst problem, or else that its certificates are proved. */
export function nodeStatus(node: Node, now: number): { tone: Tone; text: string } {
  const stores = node.stores ?? []
  const has = (state: string) => stores.some((store) => store.state === state)
  const expiry = firstExpiry(node)
  if (node.state === 'revoked')
    return {
      tone: 'idle',
      text: node.stateReason?.startsWith('its host is replaced') ? 'Waits for its new host' : 'Removed',
    }
  if (node.state === 'pending') return { tone: 'idle', text: 'Not joined' }
  if (node.claim) return { tone: 'busy', text: 'Changing' }
  if (expiry && Date.parse(expiry) < now) return { tone: 'bad', text: 'Expired' }
  if (stores.some((store) => store.revoked)) return { tone: 'bad', text: 'Revoked' }
  if (has('failed')) return { tone: 'bad', text: 'Failed' }
  if (has('contested')) return { tone: 'bad', text: 'Contested' }
  if (node.liveness === 'stopped') return { tone: 'bad', text: 'Stopped' }
  if (node.conditions?.some((condition) => condition.severity === 'error')) return { tone: 'bad', text: 'Needs action' }
  if (node.state === 'suspended') return { tone: 'warn', text: 'Suspended' }
  if (!node.agent.connected && !node.agent.pushed) return { tone: 'warn', text: 'Disconnected' }
  if (node.liveness === 'unreachable') return { tone: 'warn', text: 'Unreachable' }
  if (node.liveness === 'starting') return { tone: 'busy', text: 'Starting' }
  if (node.frozen) return { tone: 'warn', text: 'Frozen' }
  if (has('rolled-back')) return { tone: 'warn', text: 'Rolled back' }
  if (has('foreign') || node.agent.mode !== 'manage') return { tone: 'idle', text: 'Not managed' }
  if (node.obstacle) return { tone: 'warn', text: 'Blocked' }
  if (stores.length === 0 || has('absent')) return { tone: 'idle', text: 'No certificate' }
  if (stores.some((store) => store.installed < store.generation)) return { tone: 'busy', text: 'Waiting' }
  if (stores.some((store) => store.state !== 'proven' || store.unproved)) return { tone: 'warn', text: 'Not proved' }
  if (node.liveness !== 'running') return { tone: 'idle', text: 'Unknown' }
  if (node.conditions?.some(({ severity }) => severity === 'warning')) return { tone: 'warn', text: 'Proved, warning' }
  return { tone: 'ok', text: 'Proved' }
}

/** Counts as the controller does for the verdict. A problem changes a node's colour, but does not undo its proof. */
export function countProved(nodes: Node[]): number {
  return nodes.filter(isProved).length
}

function isProved({ state, liveness, stores, conditions }: Node): boolean {
  const has = (type: string) => conditions?.some((condition) => condition.type === type)
  const servesNoCertificate = has('cql-plaintext') && has('internode-plaintext')
  if (state === 'revoked' || liveness !== 'running' || servesNoCertificate) return false
  return !!stores?.length && stores.every((store) => store.state === 'proven')
}

export type Summary = Schemas['ClusterSummary']

export type Verdict = Schemas['ClusterVerdict']

const noVerdict: Verdict = {
  state: 'unknown',
  title: 'Unknown',
  text: 'This page has no current verdict.',
  tone: 'idle',
}

/** The controller decides and words the verdict. */
export const verdictOf = (summary?: Summary) => summary?.verdict ?? noVerdict

export function describeNodes({ running, nodes, notRunning }: Summary): string {
  const others = Object.entries(notRunning ?? {}).map(([liveness, n]) => `${n} ${liveness}`)
  // Cassandra may well run on a node whose agent is away.
  const seen = notRunning?.unreachable || notRunning?.unknown ? 'seen running' : 'running'
  return [`${running} of ${nodes} ${seen}`, ...others].join(', ')
}

export const describeWork = ({ work }: Summary) => work?.map(({ title, state }) => `${title} (${state})`).join(', ')

/** When the first of a node's certificates expires. */
export function firstExpiry(node: Node): string | undefined {
  const times = (node.stores ?? []).map((store) => store.notAfter).filter(isSet)
  return times.sort((a, b) => Date.parse(a) - Date.parse(b))[0]
}

/** Groups nodes by data centre or rack. Groups and nodes are in natural order. */
export function groupNodes(nodes: Node[], by: 'datacenter' | 'rack'): [string, Node[]][] {
  const groups = new Map<string, Node[]>()
  for (const node of nodes.toSorted((a, b) => naturalOrder(a.name, b.name))) {
    const key = node.instance[by] || `No ${by === 'rack' ? 'rack' : 'data centre'} reported`
    const group = groups.get(key) ?? []
    group.push(node)
    groups.set(key, group)
  }
  return [...groups].sort(([a], [b]) => naturalOrder(a, b))
}
