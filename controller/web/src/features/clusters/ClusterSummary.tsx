import type { Schemas } from '@/api'
import { label } from '@/text/format'
import { lastId } from '@/text/names'
import { Facts } from '@/ui/Facts'
import { Section } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { describeNodes, describeWork, type Summary } from './summary'

/** What `csm cluster get` shows. */
export function ClusterSummary({ summary }: { summary: Summary }) {
  const { nodes, verified, nextExpiry, nextExpiryNode, protections, problems } = summary
  return (
    <Section title="Summary">
      <Facts
        facts={{
          Cassandra: describeNodes(summary),
          Certificates: `Verified on ${verified} of ${nodes}`,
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
