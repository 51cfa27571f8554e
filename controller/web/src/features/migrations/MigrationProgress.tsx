import { Stack, Title } from '@mantine/core'
import { api, type Schemas } from '@/api'
import { hasCause, titleOf } from '@/features/clusters/changes'
import { type Step, Steps } from '@/features/clusters/Steps'
import type { Word } from '@/text/command'
import { count, duration, exactTime, splitList } from '@/text/format'
import { actorName, lastId } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { DataTable } from '@/ui/DataTable'
import { NameLink } from '@/ui/NameLink'
import { type Finding, Findings } from '@/ui/Notice'
import { Note, Section } from '@/ui/Page'
import { Status, type Tone } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { ApplicationFile } from './ApplicationFile'
import { YamlChanges } from './MigrationPlan'
import { Passwords, TakeOver } from './Passwords'

type Migration = Schemas['Migration']

/** A running migration waits for these until a person accepts them. */
const endedByResume = ['outage-unknown', 'quorum-lost', 'queries-fail', 'logins-fail', 'then-resume']

const verbs = [
  {
    verb: 'pause',
    label: 'Pause',
    operation: api.pauseMigration,
    offered: ({ state }: Migration) => state === 'running',
    effect: 'No further node restarts. A restart that has begun finishes.',
  },
  {
    verb: 'resume',
    label: 'Resume',
    operation: api.resumeMigration,
    offered: ({ state, awaits }: Migration) => state !== 'running' || hasCause(awaits, ...endedByResume),
    effect: 'The run continues with the next node.',
  },
  {
    verb: 'back',
    label: 'Go back',
    operation: api.backMigration,
    offered: ({ back, goal }: Migration) => !back && goal !== 'restart',
    effect: 'The passes are undone in reverse order.',
  },
  {
    verb: 'abort',
    label: 'Abort',
    operation: api.abortMigration,
    offered: ({ state }: Migration) => state !== 'running',
    effect: 'The run ends, and each node stays as it is.',
  },
] as const

const phaseTones: Record<Schemas['MigrationNode']['phase'], Tone> = {
  pending: 'idle',
  preparing: 'busy',
  ready: 'busy',
  restarting: 'busy',
  done: 'ok',
  failed: 'bad',
}

/** A migration that is under way: its passes, each node's links, and the clients that still use plaintext. */
export function MigrationProgress({ migration }: { migration: Migration }) {
  const title = titleOf(migration)
  return (
    <Section
      title={migration.back ? `${title}, going back` : title}
      description={
        <>
          {migration.reason} · started by <Actor actor={migration.creator} /> <Time value={migration.createTime} />
          {migration.estimate && ` · ${migration.estimate.text}`}
        </>
      }
      actions={
        <>
          <Status state={migration.state} />
          <TakeOver migration={migration} />
          <Passwords migration={migration} />
          <ApplicationFile migration={migration} />
          <AllowClients migration={migration} />
          <ShortenWatch migration={migration} />
          {verbs.map(({ verb, label, operation, offered, effect }) => (
            <Action<`${typeof verb}Migration`>
              key={verb}
              operation={operation}
              name={migration.name}
              label={label}
              small
              hidden={!offered(migration)}
              doneText={verb === 'back' ? 'Going back' : undefined}
              danger={verb === 'back' || verb === 'abort'}
              title={`${label}: ${title}`}
              description={effect}
              fields={[reasonField]}
              body={({ reason = '' }) => ({ reason })}
              command={({ reason }) => [
                'migration',
                verb === 'back' ? 'rollback' : verb,
                ['-c', lastId(migration.cluster)],
                ['--reason', reason],
              ]}
            />
          ))}
        </>
      }
    >
      <Stack>
        <Steps label="Passes" steps={(migration.passes ?? []).map((pass) => stepOf(pass, migration))} />
        <Findings findings={findingsOf(migration)} tone="busy" />
        <YamlChanges nodes={migration.nodes ?? []} />
        <DataTable
          label="Nodes and their links"
          rows={migration.nodes ?? []}
          rowKey={({ node }) => node}
          columns={{
            Node: ({ node }) => <NameLink name={node}>{lastId(node)}</NameLink>,
            'In this pass': ({ phase }) => <Status state={phase} tone={phaseTones[phase]} />,
            'Links to it': ({ links }) => <Links links={links} />,
            'Plaintext from': ({ links }) => links?.plaintextFrom?.join(', '),
          }}
        />
        {migration.goal !== 'restart' && !migration.back && <PlaintextClients migration={migration} />}
      </Stack>
    </Section>
  )
}

function plaintextRemedy(cause?: Schemas['Cause']) {
  if (cause?.code === 'plaintext-client') return 'move each to TLS, or choose “Allow clients”'

  const remedy = 'move each to TLS with a certificate, or choose “Allow clients”'
  if (!cause?.case) return remedy
  return `${remedy}. If one cannot show a certificate, abort, and secure again without the stage client-certificates`
}

/** What the migration waits for. Plaintext clients have a table, so they share one finding. */
function findingsOf({ awaits, quietSeconds, creator }: Migration): Finding[] {
  const clients = (awaits ?? []).filter(({ code }) => code === 'plaintext-client').length
  return (awaits ?? []).map(({ code, cause, message, screenRemedy: remedy, command, until }) => {
    if (code === 'plaintext-client') {
      return {
        severity: 'warning',
        message: `the next pass would cut off ${count(clients, 'plaintext client')}`,
        remedy: plaintextRemedy(cause),
      }
    }
    if (code === 'passwords-needed')
      return { severity: 'warning', message: `Waiting for the passwords from ${actorName(creator)}` }
    if (code === 'quiet-period' && until) {
      const gap = cause?.case === 'history-incomplete' ? `; CSM can miss a brief client: ${cause.others}` : ''
      return { message: `watching the clients for ${duration(1000 * quietSeconds)}, until ${exactTime(until)}${gap}` }
    }
    // A reason with a remedy needs an operator. The others end by themselves.
    return { message, remedy, command, severity: code === 'halted' ? 'error' : remedy && 'warning' }
  })
}

function AllowClients({ migration: { name, cluster, awaits, plaintextClients } }: { migration: Migration }) {
  return (
    <Action
      operation={api.resumeMigration}
      name={name}
      label="Allow clients"
      small
      danger
      hidden={!awaits?.some(({ except }) => except)}
      description="The run goes on without these clients, and they may lose access."
      fields={[
        {
          key: 'clients',
          label: 'Addresses or networks',
          type: 'list',
          pick: plaintextClients?.map(({ address }) => address),
          required: true,
        },
        reasonField,
      ]}
      body={({ clients, reason = '' }) => ({ allowClients: splitList(clients), reason })}
      command={({ clients, reason }) => [
        'migration',
        'resume',
        ['-c', lastId(cluster)],
        ...splitList(clients).map((client): Word => ['--allow-client', client]),
        ['--reason', reason],
      ]}
    />
  )
}

function ShortenWatch({ migration: { name, cluster, awaits } }: { migration: Migration }) {
  return (
    <Action
      operation={api.resumeMigration}
      name={name}
      label="Shorten the watch"
      small
      hidden={!awaits?.some(({ code }) => code === 'quiet-period')}
      description="The time that CSM has already watched the clients counts."
      fields={[{ key: 'quiet', label: 'Quiet period', initial: '1h', required: true }, reasonField]}
      body={({ quiet, reason = '' }) => ({ quiet, reason })}
      command={({ quiet, reason }) => [
        'migration',
        'resume',
        ['-c', lastId(cluster)],
        ['--quiet-period', quiet],
        ['--reason', reason],
      ]}
    />
  )
}

function PlaintextClients({ migration: { plaintextClients, allowedClients } }: { migration: Migration }) {
  if (!plaintextClients?.length) return null
  return (
    <Stack gap="xs" mt="sm">
      <Title order={3}>Plaintext clients</Title>
      {allowedClients && <Note>These do not block the next pass: {allowedClients.join(', ')}</Note>}
      <DataTable
        label="Plaintext clients"
        rows={plaintextClients}
        rowKey={(c) => [c.address, c.user, c.driver, c.driverVersion, c.protocol].join(' ')}
        columns={{
          Address: ({ address }) => address,
          User: ({ user }) => user,
          Driver: ({ driver, driverVersion = '' }) => (driver ? `${driver} ${driverVersion}` : 'Not reported'),
          'Last seen': ({ lastSeenTime }) => <Time value={lastSeenTime} />,
        }}
      />
    </Stack>
  )
}

function Links({ links }: { links?: Schemas['MigrationLinks'] }) {
  if (!links) return <Status tone="idle">Not checked</Status>
  const { encrypted, plaintext, unknown } = links
  const all = encrypted + plaintext + unknown
  if (all === 0) return <Status tone="idle">No links</Status>
  return (
    <Status tone={encrypted === all ? 'ok' : 'warn'}>
      {encrypted} of {all} encrypted
    </Status>
  )
}

function stepOf({ number, title, state }: Schemas['MigrationPass'], migration: Migration): Step {
  const nodes = migration.nodes ?? []
  const done = nodes.filter(({ phase }) => phase === 'done').length
  const look: Record<typeof state, Omit<Step, 'title'>> = {
    pending: { detail: 'Later', tone: 'idle', progress: 0 },
    gated: { detail: 'Waits for its gate', tone: 'warn', progress: 0 },
    running: {
      detail: `${done} of ${nodes.length} nodes`,
      tone: migration.state === 'halted' ? 'bad' : 'busy',
      progress: done / Math.max(nodes.length, 1),
    },
    done: { detail: 'Done', tone: 'ok', progress: 1 },
  }
  const position = migration.passes?.filter((pass) => pass.number <= number).length
  return { title: `${migration.back ? 'Undo ' : ''}${position}: ${title}`, ...look[state] }
}
