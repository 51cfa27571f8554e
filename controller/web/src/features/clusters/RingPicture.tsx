import { Group, Title } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { Check, LoaderCircle, Minus, TriangleAlert, X } from 'lucide-react'
import { memo } from 'react'
import { count, duration } from '@/text/format'
import { lastId } from '@/text/names'
import { Note } from '@/ui/Page'
import { Status, type Tone } from '@/ui/Status'
import { useNow } from '@/ui/Time'
import classes from './RingPicture.module.css'
import { countProved, firstExpiry, groupNodes, type Node, nodeStatus } from './summary'

// A larger cluster gets small tiles without text.
const maxLabelledNodes = 60

const icons = { ok: Check, busy: LoaderCircle, warn: TriangleAlert, bad: X, idle: Minus }

/** Each data centre as a circle of its nodes, beside its racks. */
export function RingPicture({ nodes }: { nodes: Node[] }) {
  const now = useNow()
  const compact = nodes.length > maxLabelledNodes
  return (
    <>
      {groupNodes(nodes, 'datacenter').map(([datacenter, members]) => {
        const racks = groupNodes(members, 'rack')
        return (
          <div key={datacenter} className={classes.datacenter}>
            <div className={classes.summary}>
              <Circle
                tones={racks.map(([, rack]) => rack.map((node) => nodeStatus(node, now).tone))}
                proved={countProved(members)}
              />
              <div>
                <Title order={3}>{datacenter}</Title>
                <Note>
                  {count(members.length, 'node')} in {count(racks.length, 'rack')}
                </Note>
              </div>
            </div>
            <div className={classes.racks}>
              {racks.map(([rack, rackNodes]) => (
                <div key={rack} className={classes.rack}>
                  <Note>{rack}</Note>
                  <ul className={compact ? classes.compact : classes.labelled} aria-label={`${datacenter}, ${rack}`}>
                    {rackNodes.map((node) => (
                      <Tile
                        key={node.name}
                        name={node.name}
                        compact={compact}
                        detail={timeLeft(node, now)}
                        {...nodeStatus(node, now)}
                      />
                    ))}
                  </ul>
                </div>
              ))}
            </div>
          </div>
        )
      })}
      {compact && <Legend nodes={nodes} now={now} />}
    </>
  )
}

function timeLeft(node: Node, now: number): string {
  const left = Date.parse(firstExpiry(node) ?? '') - now
  return left > 0 ? `${duration(left)} left` : ''
}

interface TileProps {
  name: string
  tone: Tone
  text: string
  detail: string
  compact: boolean
}

const Tile = memo(function Tile({ name, tone, text, detail, compact }: TileProps) {
  const Icon = icons[tone]
  const state = [text, detail].filter(Boolean).join(', ')
  const description = compact ? `${lastId(name)}: ${state}` : undefined
  return (
    <li>
      <Link
        to={`/${name}`}
        preload={false}
        className={classes.tile}
        data-tone={tone}
        title={description}
        aria-label={description}
      >
        {!(compact && tone === 'ok') && <Icon size={14} strokeWidth={2.75} />}
        {!compact && (
          <>
            <b>{lastId(name)}</b> <small>{state}</small>
          </>
        )}
      </Link>
    </li>
  )
})

/** One arc for each node, with a wider gap between racks. */
function Circle({ tones, proved }: { tones: Tone[][]; proved: number }) {
  const total = tones.flat().length
  const rackGap = tones.length > 1 ? Math.min(2.5, 30 / tones.length) : 0
  const step = (100 - rackGap * tones.length) / total
  const length = total > 1 && total <= maxLabelledNodes ? step - 0.7 : step
  let position = rackGap / 2
  const arcs = tones.flatMap((rack) => {
    const start = position
    position += rack.length * step + rackGap
    return rack.map((tone, i) => ({ tone, start: start + i * step }))
  })
  return (
    <svg viewBox="0 0 120 120" className={classes.circle} role="img" aria-label={`${proved} of ${total} nodes proved`}>
      {arcs.map(({ tone, start }) => (
        <circle
          key={start}
          data-tone={tone}
          cx={60}
          cy={60}
          r={52}
          pathLength={100}
          strokeDasharray={`${length} 100`}
          transform={`rotate(${start * 3.6 - 90} 60 60)`}
        />
      ))}
      <text x={60} y={61} fontSize={total > 99 ? 17 : 22} fontWeight={620} fill="var(--text)">
        {proved}/{total}
      </text>
      <text x={60} y={77} fontSize={11} fill="var(--muted)">
        proved
      </text>
    </svg>
  )
}

function Legend({ nodes, now }: { nodes: Node[]; now: number }) {
  const counts = new Map<string, { tone: Tone; nodes: number }>()
  for (const node of nodes) {
    const { tone, text } = nodeStatus(node, now)
    counts.set(text, { tone, nodes: (counts.get(text)?.nodes ?? 0) + 1 })
  }
  return (
    <Group gap="xs" mt="md">
      {[...counts].map(([text, { tone, nodes }]) => (
        <Status key={text} tone={tone}>
          {text}: {nodes}
        </Status>
      ))}
    </Group>
  )
}
