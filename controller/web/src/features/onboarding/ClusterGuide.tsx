import { Group, Stack, Text } from '@mantine/core'
import type { Schemas } from '@/api'
import { api, useRead } from '@/api'
import { StartRotation } from '@/features/clusters/StartRotation'
import { Steps } from '@/features/clusters/Steps'
import { Secure, StartMigration } from '@/features/migrations/StartMigration'
import { useCan } from '@/session/permissions'
import { isSet, someOf } from '@/text/format'
import { lastId } from '@/text/names'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Findings, Notice } from '@/ui/Notice'
import { Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Adopt, KeepNames } from './Adopt'
import { Readiness } from './Readiness'
import type { Stage } from './stage'
import { missingNames, stageOf } from './stage'

const steps = [
  { title: 'Join', detail: 'One command on each node' },
  { title: 'Check', detail: 'The agents report' },
  { title: 'Plan', detail: 'You adopt or secure the cluster' },
  { title: 'Prove', detail: 'A handshake with each node' },
]

// NODES stands for the nodes that are behind.
const stages: Record<Stage, [step: number, text: string]> = {
  empty: [0, 'Add every node of the cluster below. Each gets one command to paste.'],
  join: [
    0,
    'Waiting for NODES to join. If a command is lost or expired, “Add nodes” makes a new one. If a node will not come, choose “Forget” on its page.',
  ],
  connect: [0, 'Waiting for the agent of NODES to connect. `csm-agent status` on the node says why it cannot.'],
  blocked: [1, 'Correct the blockers on NODES. This page follows the agents’ reports.'],
  names: [1, 'The new certificates of NODES would lack names that are in use today.'],
  mode: [1, 'The agent of NODES may not change certificates. To go on, run `csm-agent mode manage` there.'],
  mixed: [
    1,
    'The cluster uses another CA, but there are no stores on NODES. Provide stores like those of the other nodes.',
  ],
  stopped: [1, 'Start Cassandra on NODES.'],
  secure: [
    2,
    'Cassandra runs without TLS on NODES. Securing turns on mutual TLS, logins, permissions and the audit log.',
  ],
  adopt: [2, 'The certificates of NODES are from another CA. CSM can take them over without a restart.'],
  trust: [2, 'Adding the new CA to the truststore of NODES.'],
  restart: [2, 'Restart Cassandra on NODES, one node at a time, so that JMX loads the new truststore.'],
  replace: [2, 'All nodes trust the new CA. Clients that verify the nodes must trust it too before you go on.'],
  install: [3, 'Writing the stores of NODES.'],
  prove: [3, 'Waiting for a handshake with NODES.'],
}

/** Leads a cluster from its first join to proved certificates. */
export function ClusterGuide({ cluster, nodes }: { cluster: Schemas['Cluster']; nodes: Schemas['Node'][] }) {
  const { name } = cluster
  const readiness = useRead(api.checkClusterReadiness, name)
  const mayReplace = useCan(api.startRotation, cluster.trustDomain)
  return (
    <Section title="Set up this cluster">
      <Loaded query={readiness}>
        {(report) => {
          const { stage, behind } = stageOf(nodes, report, isSet(cluster.onboardTime))
          const [current, text] = stages[stage]
          const obstacles = behind.flatMap(({ name, obstacle }) =>
            obstacle && obstacle.code !== 'not-taken-over'
              ? [{ ...obstacle, message: `On ${lastId(name)}: ${obstacle.message}` }]
              : [],
          )
          return (
            <Stack>
              <Steps
                label="Setup"
                steps={steps.map((step, i) => ({
                  ...step,
                  tone: i < current ? 'ok' : i === current ? 'busy' : 'idle',
                  progress: Number(i <= current),
                }))}
              />
              <Group justify="space-between">
                <Text role="status" flex="1 1 20rem">
                  <Prose text={text.replace('NODES', someOf(behind.map((node) => lastId(node.name))))} />
                  {stage === 'replace' && (
                    <>
                      {' '}
                      <NameLink name={cluster.authority}>Get its root certificate</NameLink>.
                    </>
                  )}
                </Text>
                {stage === 'names' && <KeepNames cluster={name} missing={missingNames(nodes, report)} />}
                {stage === 'secure' && (
                  <Group gap="xs">
                    <StartMigration cluster={name} label="TLS only" />
                    <Secure cluster={name} primary />
                  </Group>
                )}
                {stage === 'adopt' && (
                  <Group gap="xs">
                    <Secure cluster={name} />
                    <Adopt cluster={cluster} />
                  </Group>
                )}
                {stage === 'replace' && <StartRotation cluster={cluster} takeover />}
              </Group>
              {stage === 'replace' && !mayReplace && (
                <Notice
                  tone="busy"
                  title="A security officer or an administrator confirms this step. Send them the address of this page."
                />
              )}
              {['trust', 'install', 'prove'].includes(stage) && <Findings findings={obstacles} />}
              {current > 0 && <Readiness report={report} quiet={!['blocked', 'adopt', 'replace'].includes(stage)} />}
            </Stack>
          )
        }}
      </Loaded>
    </Section>
  )
}
