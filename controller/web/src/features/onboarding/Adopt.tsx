import { Group, Text } from '@mantine/core'
import type { Schemas } from '@/api'
import { api, call, Problem, useRead } from '@/api'
import { Secure } from '@/features/migrations/StartMigration'
import { useCan } from '@/session/permissions'
import { someOf } from '@/text/format'
import { lastId } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { DataTable } from '@/ui/DataTable'
import type { Values } from '@/ui/Fields'
import { forEach } from '@/ui/form/each'
import { Notice } from '@/ui/Notice'
import { ClientWarning } from './ClientWarning'
import { splitNames } from './join'
import { lacksFiles, missingNames } from './stage'

type Missing = ReturnType<typeof missingNames>

/** Each report of the agent changes the node's ETag too, so a conflict is tried again. */
async function addNames(node: string, added: string[], attemptsLeft = 5): Promise<void> {
  const { names, etag } = await call(api.getNode, node)
  const all = new Set([...(names.ips ?? []), ...(names.dns ?? []), ...added])
  try {
    await call(api.setNodeNames, node, { body: splitNames([...all]), headers: { 'If-Match': etag } })
  } catch (error) {
    const isConflict = error instanceof Problem && error.reason === 'etag'
    if (!isConflict || attemptsLeft === 1) throw error
    await addNames(node, added, attemptsLeft - 1)
  }
}

export function KeepNames({ cluster, missing }: { cluster: string; missing: Missing }) {
  async function run(_: Values, planned: Missing) {
    const { failed } = await forEach(planned, async ({ node, added }) => {
      await addNames(node.name, added)
      // The agent has refused a first certificate without these names. A renewal ends its back-off.
      if (node.agent.mode === 'manage' && lacksFiles(node))
        await call(api.renewNode, node.name, { body: { reason: 'names added' } })
    })
    if (failed[0]) throw failed[0].error
  }
  return (
    <Action
      operation={{ ...api.setNodeNames, planned: false }}
      name={cluster}
      label="Add the names"
      primary
      plan={async () => missing}
      showPlan={(planned) => (
        <>
          <Text>The agents reported these names. Confirm them only if they belong to the nodes.</Text>
          <DataTable
            label="Names"
            rows={planned}
            columns={{ Node: ({ node }) => lastId(node.name), 'Gets the names': ({ added }) => added.join(', ') }}
          />
        </>
      )}
      run={run}
      doneText="Added the names"
      command={() => ['cluster', 'keep-names', lastId(cluster)]}
    />
  )
}

export function Adopt({ cluster: resource }: { cluster: Schemas['Cluster'] }) {
  const cluster = resource.name
  return (
    <Action
      operation={api.onboardCluster}
      name={cluster}
      label="Adopt"
      primary
      title={`Adopt ${lastId(cluster)}`}
      description="The agents add the new CA to each truststore, one node at a time. You confirm again before any certificate changes."
      fields={[{ ...reasonField, below: () => <ClientWarning cluster={resource} /> }]}
      body={({ reason = '' }) => ({ reason })}
      doneText="Started the adoption"
      command={({ reason }) => ['cluster', 'onboard', lastId(cluster), ['--reason', reason]]}
    />
  )
}

/** Leads on from a take-over. Securing need not wait for its retire. */
export function SecureNext({ cluster }: { cluster: string }) {
  if (!useCan(api.secureMigration, cluster)) return null
  return (
    <Notice tone="ok" title={`${lastId(cluster)} is adopted. Next, turn on the protections that it lacks`}>
      <Group mt={4}>
        <Secure cluster={cluster} primary />
      </Group>
    </Notice>
  )
}

/** A node without TLS reports the names that it needs only when a migration prepares its stores. */
export function LateNames({ cluster, nodes }: { cluster: string; nodes: Schemas['Node'][] }) {
  const enabled = useCan(api.checkClusterReadiness, cluster) && nodes.some(lacksFiles)
  const report = useRead(api.checkClusterReadiness, cluster, { enabled }).data
  const missing = enabled && report ? missingNames(nodes, report) : []
  if (missing.length === 0) return null
  return (
    <Notice
      tone="warn"
      title={`The certificate of ${someOf(missing.map(({ node }) => lastId(node.name)))} needs more names`}
    >
      <Group mt={4}>
        <KeepNames cluster={cluster} missing={missing} />
      </Group>
    </Notice>
  )
}
