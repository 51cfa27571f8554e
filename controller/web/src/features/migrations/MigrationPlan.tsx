import { Text } from '@mantine/core'
import type { Schemas } from '@/api'
import { capitalize, count, groupBy, someOf } from '@/text/format'
import { lastId } from '@/text/names'
import { CodeBlock } from '@/ui/CodeBlock'
import { DataTable } from '@/ui/DataTable'
import { FirstFew } from '@/ui/FirstFew'
import { Findings, Notice } from '@/ui/Notice'
import { Note } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { Timeline, TimelineItem } from '@/ui/Timeline'

const describeChange = ({ section, key, to, password }: Schemas['KeyChange']) =>
  `${[section, key].filter(Boolean).join('.')}: ${password ? '(a new password)' : (to ?? '(removed)')}`

/** The edits of cassandra.yaml, once for all nodes that share them. */
export function YamlChanges({ nodes }: { nodes: Pick<Schemas['PlannedNode'], 'node' | 'changes' | 'loads'>[] }) {
  const groups = groupBy(
    nodes.filter(({ changes, loads }) => (loads ?? changes)?.length),
    ({ changes, loads }) => (loads ?? changes)?.map(describeChange).join('\n') ?? '',
  )
  if (groups.length === 0) return null
  return (
    <details>
      <summary>Changes in cassandra.yaml</summary>
      <FirstFew limit={1}>
        {groups.map(([text, same]) => (
          <CodeBlock
            key={text}
            label="changes"
            code={`# ${same.map(({ node }) => lastId(node)).join(', ')}\n${text}`}
          />
        ))}
      </FirstFew>
    </details>
  )
}

export function MigrationPlan({ plan: { blockers, outages, passes, secure } }: { plan: Schemas['MigrationPlan'] }) {
  if (secure?.securedBy)
    return (
      <>
        <Notice tone="idle" title="Nothing is missing from these stages. “Try now” tests the protections again" />
        <Findings findings={secure.warnings?.map((message) => ({ message }))} />
      </>
    )
  const nodes = passes?.flatMap((pass) => pass.nodes ?? []) ?? []
  const byHand = [
    ...new Set(
      nodes
        .filter(({ hook, noRestart, manageYaml, changes }) => !(hook || noRestart) || (!manageYaml && changes?.length))
        .map(({ node }) => lastId(node)),
    ),
  ]
  return (
    <>
      <Findings findings={blockers} tone="bad" />
      <Findings
        tone="bad"
        findings={nodes
          .filter(({ loses }) => loses?.length)
          .map(({ node, loses }) => ({ message: `The restart of ${lastId(node)} turns off ${loses?.join(', ')}` }))}
      />
      <Findings findings={(secure?.warnings ?? outages)?.map((message) => ({ message }))} />
      {byHand.length > 0 && (
        <Notice tone="warn" title={`You edit or restart ${someOf(byHand)} yourself`}>
          <Text>
            <Prose text="To leave that to the agents, see docs/guides/migration.md#prepare-the-nodes" />
          </Text>
        </Notice>
      )}
      <Findings
        findings={secure?.clients
          ?.filter(({ needs }) => needs?.length)
          .map(({ address, driver, needs }) => ({
            message: `The client ${address} ${driver} needs ${needs?.join(', ')}`,
          }))}
      />
      {secure && (
        <DataTable
          label="Stages"
          fixedOrder
          rows={secure.stages ?? []}
          columns={{
            Stage: ({ title, back }) => (
              <>
                <Prose text={title} />
                <Note>
                  <Prose text={`Way back: ${back}`} />
                </Note>
              </>
            ),
            State: ({ state }) => <Status state={state} tone="idle" />,
          }}
        />
      )}
      {nodes.length > 0 && (
        <Text>
          Each pass restarts its nodes one at a time.{' '}
          {secure && secure.quiet !== '0s' && (
            <Prose text={`Before a stage, CSM watches the clients for ${secure.quiet}.`} />
          )}
        </Text>
      )}
      <Timeline label="Passes">
        {passes?.map(({ number, title, nodes }) => (
          <TimelineItem key={number} tone="busy">
            <Text fw={550}>
              {capitalize(title)} · {count(nodes?.length ?? 0, 'node')}
            </Text>
            <YamlChanges nodes={nodes ?? []} />
          </TimelineItem>
        ))}
      </Timeline>
    </>
  )
}
