import { SimpleGrid, Stack, Text } from '@mantine/core'
import { api, useRead } from '@/api'
import { count, label } from '@/text/format'
import { DataTable } from '@/ui/DataTable'
import { Loaded } from '@/ui/Loaded'
import { Section } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { Figure, RateChart } from './charts'

const titleOf = ({ series, resource }: { series: string; resource: string }) =>
  `${label(series)}${resource === 'system' ? ' in the whole system' : ''}`

export function Rates({ tenant }: { tenant: string }) {
  const report = useRead(api.getRates, tenant)
  return (
    <Section
      title="What is unusual?"
      description="Events by hour in the last 14 days. Red hours raised a security event."
    >
      <Loaded query={report}>
        {({ learning, rates, anomalies }) => (
          <Stack>
            {anomalies?.length ? (
              <DataTable
                label="Anomalies"
                rows={anomalies}
                columns={{
                  When: ({ startTime }) => <Time value={startTime} />,
                  Rate: titleOf,
                  'In five minutes': (anomaly) => anomaly.count,
                  Usual: ({ usual }) => usual.toFixed(1),
                }}
              />
            ) : (
              <Text c="dimmed">
                {learning ? 'The detector is still learning. It needs 12 hours of samples.' : 'No rate was unusual.'}
              </Text>
            )}
            <SimpleGrid cols={{ base: 1, md: 2 }} spacing="lg">
              {rates?.map((rate) => (
                <Figure key={titleOf(rate)} title={titleOf(rate)} note={count(rate.total, 'event')}>
                  <RateChart label={titleOf(rate)} hours={rate.hours ?? []} />
                </Figure>
              ))}
            </SimpleGrid>
          </Stack>
        )}
      </Loaded>
    </Section>
  )
}
