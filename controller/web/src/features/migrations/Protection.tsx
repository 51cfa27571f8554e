import { Stack, Text } from '@mantine/core'
import type { Schemas } from '@/api'
import { count, groupBy } from '@/text/format'
import { DataTable } from '@/ui/DataTable'
import { Findings } from '@/ui/Notice'
import { Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Time } from '@/ui/Time'
import { Secure, StartMigration } from './StartMigration'

interface Props {
  cluster: string
  migrations: Schemas['Migration'][]
  nodes: Schemas['Node'][]
}

/** What securing has proved, what is still open, and the changes that restart nodes. */
export function Protection({ cluster, migrations, nodes }: Props) {
  const [newest] = migrations.filter(({ goal }) => goal !== 'restart').sort((a, b) => b.revision - a.revision)
  const proofs = (newest?.state === 'done' && newest.secure?.proofs) || []
  const findings = nodes
    .flatMap(({ instance }) => instance.findings ?? [])
    .filter(({ severity }) => severity !== 'info')
  const stillOpen = groupBy(findings, ({ code }) => code).map(([, [{ message, remedy }]]) => ({
    message: `Still open: ${message}`,
    remedy,
  }))
  return (
    <Section
      title="Encryption and logins"
      actions={
        <>
          <StartMigration cluster={cluster} small />
          <Secure cluster={cluster} />
        </>
      }
    >
      {proofs.length === 0 ? (
        <Text c="dimmed">CSM has not tested what this cluster refuses. “Secure” shows which protections it lacks.</Text>
      ) : (
        <Stack>
          <DataTable
            label="Proofs of securing"
            fixedOrder
            rows={proofs}
            columns={{
              Attempt: ({ title }) => <Prose text={title} />,
              Result: ({ nodes }) => `Refused by ${count(nodes, 'node')}`,
              Tested: ({ time }) => <Time value={time} />,
            }}
          />
          <Findings findings={stillOpen} />
        </Stack>
      )}
    </Section>
  )
}
