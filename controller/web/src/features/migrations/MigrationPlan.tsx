import { Text, Title } from '@mantine/core'
import type { Schemas } from '@/api'
import { count, groupBy, someOf } from '@/text/format'
import { ancestor, lastId } from '@/text/names'
import { CodeBlock } from '@/ui/CodeBlock'
import { FirstFew } from '@/ui/FirstFew'
import { Fold } from '@/ui/Fold'
import { Impact } from '@/ui/Impact'
import { Findings, Notice } from '@/ui/Notice'
import { Detail, Prose } from '@/ui/Prose'
import { RemedyButton } from '@/ui/remedy/RemedyButton'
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

export function MigrationPlan({
  plan: { blockers, closedPaths, impact, outages, passes, secure },
}: {
  plan: Schemas['MigrationPlan']
}) {
  const found = [...(secure?.applications ?? []), ...(secure?.agentApplications ?? [])]
  const tools = found.filter((role) => !secure?.roles?.includes(role))
  if (secure?.securedBy)
    return (
      <>
        <Notice tone="idle" title="Nothing is missing from these stages. “Test now” checks the protections again" />
        <Findings findings={secure.warnings?.map((message) => ({ message }))} />
        {tools.length > 0 && (
          <Notice tone="warn" title={`CSM has found ${someOf(tools)}, which has no login`}>
            <Prose text="Run `csm cluster secure` for this cluster. It creates the login and the file." />
          </Notice>
        )}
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
  const decisions = [
    ...nodes
      .filter(({ loses }) => loses?.length)
      .map(({ node, loses }) => ({
        severity: 'error',
        message: `The restart of ${lastId(node)} turns off ${loses?.join(', ')}`,
      })),
    ...(secure?.clients ?? [])
      .filter(({ needs }) => needs?.length)
      .map(({ address, driver, needs }) => ({
        message: `The client ${address} ${driver} must ${needs?.join(', and ')}`,
      })),
    ...(byHand.length > 0 ? [{ message: `You edit or restart ${someOf(byHand)} yourself`, remedy: prepareNodes }] : []),
    ...(secure?.warnings ?? closedPaths ?? [])
      .filter((message) => !outages?.includes(message))
      .map((message) => ({ message })),
  ]
  const foreign = blockers?.filter(({ code }) => code === 'not-adopted').map(({ node = '' }) => node) ?? []
  if (foreign.length > 0)
    return (
      <>
        <AdoptFirst nodes={foreign} />
        <Findings findings={blockers?.filter(({ code }) => code !== 'not-adopted')} tone="bad" />
      </>
    )
  if (blockers?.length) return <Findings findings={blockers} tone="bad" />
  return (
    <>
      <Impact impact={impact} />
      {decisions.length > 0 && <Title order={3}>Decide before you start</Title>}
      <Findings findings={decisions} />
      <Timeline label="Passes">
        {passes?.map(({ number, title, nodes }, i) => (
          <TimelineItem key={number} tone="busy">
            <Text fw={550}>
              Pass {i + 1}: {title} · {count(nodes?.length ?? 0, 'node')}
            </Text>
            <YamlChanges nodes={nodes ?? []} />
          </TimelineItem>
        ))}
      </Timeline>
      {secure && <Stages plan={secure} />}
    </>
  )
}

function AdoptFirst({ nodes }: { nodes: string[] }) {
  return (
    <Notice tone="warn" title={`The certificates of ${someOf(nodes.map(lastId))} are from another CA`}>
      <Text>CSM must adopt the cluster first, which needs no restart. This page then leads on to securing.</Text>
      <RemedyButton command={{ operation: 'onboardCluster', resource: ancestor(nodes[0] ?? '', 'clusters') }} />
    </Notice>
  )
}

const prepareNodes = 'To leave that to the agents, see docs/guides/migration.md#prepare-the-nodes'

/** Leaves out the stages that are done. In a repair, some nodes lack them until its pass has ended. */
function Stages({ plan: { stages, notes } }: { plan: Schemas['SecurePlan'] }) {
  const [pending, skipped] = ['pending', 'skipped'].map(
    (wanted) => stages?.filter(({ state }) => state === wanted) ?? [],
  )
  if (!pending?.length && !notes?.length) return null
  return (
    <Fold title="Stages, ways back and side effects">
      {pending?.map(({ name, title, back }) => (
        <div key={name}>
          <Prose text={title} />
          <Detail text={`Stage ${name}. Way back: ${back}`} />
        </div>
      ))}
      {!!skipped?.length && <Text>Left out: {skipped.map(({ name }) => name).join(', ')}</Text>}
      <Findings findings={notes?.map((message) => ({ message }))} tone="idle" />
    </Fold>
  )
}
