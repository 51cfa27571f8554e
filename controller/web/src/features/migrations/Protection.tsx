import { Box, Group, Stack, Text } from '@mantine/core'
import { CircleCheck, CircleHelp, CircleMinus, CircleX } from 'lucide-react'
import { api, type Schemas, useRead } from '@/api'
import classes from '@/features/clusters/Cluster.module.css'
import { Ports } from '@/features/clusters/Ports'
import type { Summary } from '@/features/clusters/summary'
import { useCan } from '@/session/permissions'
import { capitalize, splitList } from '@/text/format'
import { lastId } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { Section, SideBySide } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { ChangePasswords, ReplaceLostPasswords } from './Passwords'
import { Secure, StartMigration } from './StartMigration'

const worstFirst = ['bad', 'warn', 'idle', 'ok'] as const
const icons = { bad: CircleX, warn: CircleMinus, idle: CircleHelp, ok: CircleCheck }

function judge({ state, nodes, required, optional, testTime }: Schemas['Protection'], total: number) {
  const some = `on for ${nodes} of ${total} nodes`
  const failed = required || !optional ? 'bad' : 'warn'
  if (state === 'off') return { tone: failed, text: required ? 'Lost' : 'Off' } as const
  if (state === 'partly') return { tone: failed, text: `${required ? 'Lost' : 'Partly'}: ${some}` } as const
  if (state !== 'on') return { tone: 'idle', text: nodes > 0 ? `Unknown; ${some}` : 'Unknown' } as const
  return { tone: 'ok', text: testTime ? 'On, tested' : 'On, not tested' } as const
}

/** One list of a cluster's protections, failures first, beside the picture of its ports. */
export function Protection({ cluster, summary, idle }: { cluster: string; summary?: Summary; idle: boolean }) {
  const { data } = useRead(api.getProtections, cluster, {
    follows: [cluster],
    enabled: useCan(api.getProtections, cluster),
  })
  const mayChange = [
    useCan(api.startMigration, cluster),
    useCan(api.keepProtections, cluster),
    useCan(api.lowerProtections, cluster),
  ]
  const rows = (summary?.protections ?? [])
    .map((protection) => ({ ...protection, ...judge(protection, summary?.nodes ?? 0) }))
    .sort((a, b) => worstFirst.indexOf(a.tone) - worstFirst.indexOf(b.tone))

  const list = (
    <Section title="Protections" actions={data && <TryNow status={data} />}>
      <Stack gap="sm">
        {rows.length === 0 && <Text c="dimmed">Their state is unknown.</Text>}
        <ul className={classes.protections} aria-label="Protections">
          {rows.map(({ name, title, tone, text, testTime, untested }) => {
            const Icon = icons[tone]
            return (
              <li key={name} data-tone={tone}>
                <Icon size={18} />
                <span>{capitalize(title)}</span>
                <span title={untested}>
                  {text}{' '}
                  {testTime && (
                    <Box component="span" visibleFrom="xs">
                      <Time value={testTime} />
                    </Box>
                  )}
                </span>
              </li>
            )
          })}
        </ul>
        {/* The actions stay mounted, because the button of a problem opens their dialogs. */}
        <details
          hidden={
            !mayChange.includes(true) || !(idle || rows.some(({ required, state }) => required || state === 'on'))
          }
        >
          <summary>Change the protections</summary>
          <Group gap="xs" mt="xs">
            {idle && <Secure cluster={cluster} />}
            {idle && <StartMigration cluster={cluster} small />}
            {data && <ProtectionActions status={data} />}
            {idle && rows.some(({ name, required }) => name === 'logins' && required) && (
              <>
                <ChangePasswords cluster={cluster} />
                <ReplaceLostPasswords cluster={cluster} />
              </>
            )}
            {summary && <DismissReopening summary={summary} />}
          </Group>
        </details>
      </Stack>
    </Section>
  )
  return data ? <SideBySide main={list} side={<Ports status={data} />} /> : list
}

function TryNow({ status: { cluster, protections } }: { status: Schemas['ClusterProtections'] }) {
  return (
    <Action
      operation={api.proveProtections}
      name={cluster}
      label="Test now"
      description="Each agent tests the required protections on its own node."
      small
      hidden={!protections?.some(({ required }) => required)}
      command={() => ['protection', 'prove', lastId(cluster)]}
      doneText="The agents were asked"
    />
  )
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
