import { Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { api, call, type Schemas, useRead } from '@/api'
import { count } from '@/text/format'
import { CodeBlock } from '@/ui/CodeBlock'
import { Diff } from '@/ui/Diff'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { Notice } from '@/ui/Notice'
import { Note } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { leafHash, rootOf } from './merkle'

type Entry = Schemas['AuditEntry']

function lines(values: Record<string, string> = {}): string {
  return Object.entries(values)
    .map(([key, value]) => `${key}: ${value}`)
    .join('\n')
}

export function EntryDetails({ entry }: { entry: Entry }) {
  const log = useRead(api.getAuditLog, '', { follows: [''] })
  const changed = entry.items ?? (entry.touched ?? []).map(({ name }) => name).filter((name) => name !== entry.resource)
  return (
    <Stack>
      <Loaded query={log}>
        {({ checkpoint }) =>
          checkpoint && entry.seq !== undefined && entry.seq < checkpoint.size ? (
            <Proof seq={entry.seq} checkpoint={checkpoint} />
          ) : (
            <Notice tone="busy" role="status" title="The next signed checkpoint will cover this event" />
          )
        }
      </Loaded>
      <Facts
        facts={{
          Time: <Time value={entry.time} exact />,
          Action: entry.action,
          Actor: entry.actor,
          'On behalf of': entry.onBehalfOf,
          Address: entry.source,
          Resource: entry.resource,
          Reason: entry.reason,
          Refusal: entry.refused,
          Events: entry.count,
        }}
      />
      {entry.details && <Facts facts={entry.details} />}
      {changed.length > 0 && <CodeBlock code={changed.join('\n')} />}
      {(entry.before || entry.after) && <Diff before={lines(entry.before)} after={lines(entry.after)} />}
    </Stack>
  )
}

function Proof({ seq, checkpoint }: { seq: number; checkpoint: Schemas['AuditCheckpoint'] }) {
  // One checkpoint is proof enough, so later ones do not repeat the check.
  const proof = useQuery({
    queryKey: ['proof', seq],
    gcTime: 0,
    queryFn: async () => {
      const { size, note } = checkpoint
      const { hashes, record = '' } = await call(api.proveAuditInclusion, '', { query: { seq, size } })
      const root = await rootOf(await leafHash(record), seq, size, hashes ?? [])
      return { ...checkpoint, holds: root === note.split('\n')[2] }
    },
  })
  return (
    <Loaded query={proof}>
      {({ holds, size, signers }) => (
        <Notice
          tone={holds ? 'ok' : 'bad'}
          role="status"
          title={holds ? 'This event is in the log' : 'The proof does not hold'}
        >
          <Text>
            Your browser hashed event {seq} and {holds ? 'reached' : 'did not reach'} the root of the checkpoint over{' '}
            {count(size, 'event')}, which names {signers?.join(', ')} as signers.
          </Text>
          <Note>This page comes from a controller. To check the signatures independently, run:</Note>
          <CodeBlock code={`csm audit prove ${seq}`} />
        </Notice>
      )}
    </Loaded>
  )
}
