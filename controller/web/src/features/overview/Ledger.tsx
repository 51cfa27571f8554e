import { Group } from '@mantine/core'
import { api, useRead } from '@/api'
import { Facts } from '@/ui/Facts'
import { Section } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'

/** The ledger on Cassandra. A system that does not use Cassandra shows no section. */
export function Ledger() {
  const { data: ledger } = useRead(api.getLedger, '', { follows: ['system/jobs', 'tenants/-/certificates'] })
  if (!ledger || (ledger.phase === 'embedded' && !ledger.keyspace)) return null
  const { phase, keyspace, outbox, controllers, conditions } = ledger
  const tone = conditions?.some(({ severity }) => severity === 'error') ? 'bad' : conditions?.length ? 'warn' : 'ok'
  return (
    <Section title="Ledger" actions={<Status tone={tone}>{phase.replaceAll('-', ' ')}</Status>}>
      <Facts
        facts={{
          Keyspace: keyspace,
          Outbox: phase === 'cassandra' && `${outbox.certificates} of ${outbox.limit} certificates`,
          'Oldest in outbox': outbox.oldestTime && <Time value={outbox.oldestTime} />,
          Connections: (
            <Group gap={6}>
              {controllers?.map(({ controller, problem }) => (
                <Status key={controller} tone={problem ? 'bad' : 'ok'}>
                  {controller} · {problem ?? 'connected'}
                </Status>
              ))}
            </Group>
          ),
        }}
      />
    </Section>
  )
}
