import { SimpleGrid } from '@mantine/core'
import { api, type Schemas, useRead } from '@/api'
import { label } from '@/text/format'
import { lastId } from '@/text/names'
import { Loaded } from '@/ui/Loaded'
import { Section } from '@/ui/Page'
import { EstimateChart, Figure } from './charts'

const dateFormat = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeZone: 'UTC' })
const date = (time?: string) => (time ? dateFormat.format(new Date(time)) : 'over a year')

function outlook({ value, limit, unit, learning, earliestTime, expectedTime, latestTime }: Schemas['LimitForecast']) {
  const now = `Now ${Number(value.toFixed(2))} ${unit}.`
  if (!limit) return `${now} No limit is set.`
  if (value >= limit) return `${now} The limit of ${limit} is reached.`
  if (learning) return `${now} A trend needs four days of samples.`
  if (!earliestTime) return `${now} The limit of ${limit} is over a year away.`
  return `${now} Reaches ${limit}: ${date(expectedTime)} (${date(earliestTime)} to ${date(latestTime)}).`
}

export function Capacity({ tenant }: { tenant: string }) {
  const capacity = useRead(api.getCapacityForecast, tenant)
  return (
    <Section title="When do we run out?" description="Expected values by UTC day, with their 90 % interval.">
      <Loaded query={capacity}>
        {({ renewals, limits }) => (
          <SimpleGrid cols={{ base: 1, md: 2 }} spacing="lg">
            <Figure title="Renewals a day" note="Node certificates, in the next 90 days.">
              <EstimateChart label="Renewals a day" days={renewals ?? []} />
            </Figure>
            {limits?.map((limit) => {
              const title = `${label(limit.series)}: ${lastId(limit.resource)}`
              return (
                <Figure key={title} title={title} note={outlook(limit)}>
                  <EstimateChart label={title} days={limit.days ?? []} limit={limit.limit} />
                </Figure>
              )
            })}
          </SimpleGrid>
        )}
      </Loaded>
    </Section>
  )
}
