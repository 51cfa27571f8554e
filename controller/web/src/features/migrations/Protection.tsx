import { Stack, Text } from '@mantine/core'
import type { Schemas } from '@/api'
import { api, useRead } from '@/api'
import { useCan } from '@/session/permissions'
import { capitalize, groupBy, splitList } from '@/text/format'
import { lastId } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { DataTable } from '@/ui/DataTable'
import { Findings } from '@/ui/Notice'
import { Section } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { Secure, StartMigration } from './StartMigration'

/** The protections that a cluster must keep, what is still open, and the changes that restart nodes. */
export function Protection({ cluster, nodes, idle }: { cluster: string; nodes: Schemas['Node'][]; idle: boolean }) {
  const { data } = useRead(api.getProtections, cluster, {
    follows: [cluster],
    enabled: useCan(api.getProtections, cluster),
  })
  const required = data?.protections?.filter(({ required }) => required) ?? []
  const doors = data?.openDoors ?? []
  const findings = nodes
    .flatMap(({ instance }) => instance.findings ?? [])
    .filter(({ severity }) => severity !== 'info')
    .filter(({ code }) => code !== 'internode-accepts-applications' || !doors.some(({ name }) => name === 'nodes-only'))
  const stillOpen = [...doors, ...groupBy(findings, ({ code }) => code).map(([, [first]]) => first)].map(
    ({ message, remedy }) => ({
      message: `Still open: ${message}`,
      remedy,
    }),
  )

  if (!idle && required.length === 0) return null
  return (
    <Section
      title="Encryption and logins"
      actions={
        <>
          {data && <ProtectionActions status={data} />}
          {data && <PortActions status={data} />}
          {idle && <StartMigration cluster={cluster} small />}
          {idle && <Secure cluster={cluster} />}
        </>
      }
    >
      {required.length === 0 ? (
        <Text c="dimmed">CSM does not test what this cluster refuses. “Secure” shows which protections it lacks.</Text>
      ) : (
        <Stack>
          <DataTable
            label="Required protections"
            fixedOrder
            rows={required}
            columns={{
              Protection: ({ title }) => capitalize(title),
              Result: (protection) => describeResult(protection, data?.nodes ?? 0),
              'Last tried': ({ testTime }) => testTime && <Time value={testTime} />,
            }}
          />
          <Findings findings={stillOpen} />
        </Stack>
      )}
    </Section>
  )
}

function describeResult({ state, nodes, proof, testTime, untested }: Schemas['Protection'], total: number) {
  if (!proof) return 'Checked on the Database page'
  if (state === 'off' || state === 'partly') return `Lost: in force on ${nodes} of ${total} nodes`
  if (testTime) return `Every node ${proof}`
  return untested ? `Not tried on ${untested}` : 'Unknown'
}

function ProtectionActions({
  status: { cluster, protections, weakerFiles, conditions },
}: {
  status: Schemas['ClusterProtections']
}) {
  const required = protections?.filter(({ required }) => required).map(({ name }) => name) ?? []
  const canKeep =
    protections?.some(({ required, state }) => !required && state === 'on') ||
    conditions?.some(({ type }) => type === 'protections-forgotten')
  const id = lastId(cluster)
  return (
    <>
      <Action
        operation={api.repairProtections}
        name={cluster}
        label="Repair the files"
        description="The agents write the required settings into cassandra.yaml. No node restarts."
        small
        hidden={!weakerFiles?.length}
        command={() => ['protection', 'repair', id]}
        doneText="The agents were asked"
      />
      <Action
        operation={api.proveProtections}
        name={cluster}
        label="Try now"
        description="Each agent tries the required protections on its own node."
        small
        hidden={required.length === 0}
        command={() => ['protection', 'prove', id]}
        doneText="The agents were asked"
      />
      <Action
        operation={api.keepProtections}
        name={cluster}
        label="Keep the protections"
        description="CSM requires the protections that all nodes run with, and pages if one is lost. No node restarts."
        small
        hidden={!canKeep}
        body={() => ({})}
        command={() => ['protection', 'keep', id]}
        doneText="Required from now on"
      />
      <Action
        operation={api.lowerProtections}
        name={cluster}
        label="Lower"
        title={`Lower the protections of ${id}`}
        small
        danger
        hidden={required.length === 0}
        fields={[{ key: 'names', label: 'Stop requiring', type: 'list', pick: required, required: true }, reasonField]}
        body={({ names, reason = '' }) => ({ names: splitList(names), reason })}
        command={({ names, reason }) => [
          'protection',
          'lower',
          id,
          ['--protection', splitList(names).join(',')],
          ['--reason', reason],
        ]}
        doneText="Lowered"
      />
    </>
  )
}

function PortActions({ status: { cluster, ports, acceptedPorts } }: { status: Schemas['ClusterProtections'] }) {
  const reported = ports?.filter(({ port, access, accepted }) => port && !accepted && /^(open|unknown)$/.test(access))
  const open = [...new Set(reported?.map(({ port }) => String(port)))]
  const accepted = acceptedPorts?.map(({ port }) => String(port)) ?? []
  const id = lastId(cluster)
  return (
    <>
      <Action
        operation={api.acceptPort}
        name={cluster}
        label="Accept a port"
        title={`Accept a port of ${id}`}
        small
        danger
        hidden={open.length === 0}
        fields={[{ key: 'port', label: 'Port', choices: open, required: true }, reasonField]}
        body={({ port, reason = '' }) => ({ port: Number(port), reason })}
        command={({ port, reason }) => ['protection', 'accept', id, ['--port', port], ['--reason', reason]]}
        doneText="Accepted"
      />
      <Action
        operation={api.withdrawPort}
        name={cluster}
        label="Withdraw a port"
        description="CSM reports the port again while it is open or unexamined."
        small
        hidden={accepted.length === 0}
        fields={[{ key: 'port', label: 'Port', choices: accepted, required: true }]}
        body={({ port }) => ({ port: Number(port) })}
        command={({ port }) => ['protection', 'accept', id, ['--port', port], '--withdraw']}
        doneText="Withdrawn"
      />
    </>
  )
}
