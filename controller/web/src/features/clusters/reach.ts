import type { Schemas } from '@/api'
import type { Tone } from '@/ui/Status'

export type Port = Schemas['ClusterPort']
export type Reach = NonNullable<Port['reach']>

/** The ports that let the same people through. */
export interface Row {
  key: string
  reach: Reach
  who: string
  tone: Tone
  ports: Port[]
}

const widestFirst: { reach: Reach; who: string; tone: Tone }[] = [
  { reach: 'anyone', who: 'Anyone on the network', tone: 'bad' },
  { reach: 'unknown', who: 'Not known', tone: 'warn' },
  { reach: 'metrics', who: 'Anyone, but only metrics', tone: 'idle' },
  { reach: 'credentials', who: 'Clients with a certificate or a login', tone: 'ok' },
  { reach: 'nodes', who: 'Only this cluster’s nodes', tone: 'ok' },
  { reach: 'local', who: 'Only the node’s own host', tone: 'idle' },
]

/** The rows of the picture, the widest reach first. A port that has lost a protection is never in a green row. */
export function rowsOf(ports: Port[]): Row[] {
  const rows = new Map<string, Row>()
  for (const audience of widestFirst) {
    for (const port of ports.filter(({ reach = 'unknown' }) => reach === audience.reach)) {
      const needs = audience.reach === 'credentials' && port.needs?.join(' and a ')
      const who = needs ? `Clients with a ${needs}` : audience.who
      const tone = port.lost?.length ? 'bad' : audience.tone

      const key = `${who} ${tone}`
      const row: Row = rows.get(key) ?? { key, reach: audience.reach, who, tone, ports: [] }
      row.ports.push(port)
      rows.set(key, row)
    }
  }
  return [...rows.values()]
}
