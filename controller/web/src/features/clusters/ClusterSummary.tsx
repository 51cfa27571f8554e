import { api, type Schemas } from '@/api'
import { label } from '@/text/format'
import { lastId } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { Facts } from '@/ui/Facts'
import { Section } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { describeNodes, describeWork, type Summary } from './summary'

/** What `csm cluster get` shows. */
export function ClusterSummary({ summary }: { summary: Summary }) {
  const { nodes, verified, nextExpiry, nextExpiryNode, protections, problems, safety, authorities } = summary
  const served = authorities?.length ? ` (CA ${authorities.map(lastId).join(' and ')})` : ''
  return (
    <Section title="Summary" actions={<DismissReopening summary={summary} />}>
      <Facts
        facts={{
          Safety: safety && describeSafety(safety),
          Cassandra: describeNodes(summary),
          Certificates: `Verified on ${verified} of ${nodes}${served}`,
          'Next expiry': nextExpiryNode && (
            <>
              <Time value={nextExpiry} /> on {lastId(nextExpiryNode)}
            </>
          ),
          ...Object.fromEntries(protections?.map((item) => [label(item.title), describeProtection(item, nodes)]) ?? []),
          'In progress': describeWork(summary),
          Problems: problems,
        }}
      />
    </Section>
  )
}

function describeSafety({ level, text, unknown }: Schemas['SafetyVerdict']) {
  return level === 'unknown' && unknown ? `${text} Unknown: ${unknown.join(', ')}` : text
}

function DismissReopening({ summary: { cluster, findings } }: { summary: Summary }) {
  return (
    <Action
      operation={api.dismissReopenings}
      name={cluster}
      label="Dismiss the notice"
      description="First do what the notice asks for. The audit log keeps the reopening, and records your reason."
      small
      hidden={!findings?.some(({ type }) => type === 'was-reopened')}
      fields={[reasonField]}
      body={({ reason = '' }) => ({ reason })}
      command={({ reason }) => ['protection', 'dismiss', lastId(cluster), ['--reason', reason]]}
      doneText="Dismissed"
    />
  )
}

function describeProtection({ state, nodes, required, testTime }: Schemas['Protection'], total: number) {
  if (testTime)
    return (
      <>
        Required, tested <Time value={testTime} />
      </>
    )
  if (required && (state === 'off' || state === 'partly')) return `Lost: in force on ${nodes} of ${total} nodes`
  return {
    on: 'Required by the settings, not tested',
    off: 'Not required',
    partly: `Required on only ${nodes} of ${total} nodes`,
    unknown: nodes > 0 ? `Required on ${nodes} of ${total} nodes, unknown on the others` : 'Unknown',
  }[state]
}
