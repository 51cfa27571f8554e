import { SimpleGrid } from '@mantine/core'
import { api, type Schemas, useRead } from '@/api'
import { useFilters, useTenant } from '@/app/location'
import { useCan } from '@/session/permissions'
import { ChoiceFilter } from '@/ui/FilterBar'
import { Loaded } from '@/ui/Loaded'
import { Page, Section } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { Chart, type Series } from './Chart'

type Day = Schemas['DailyFigures']
type Measure = [name: string, value: (day: Day) => number, tone?: Series['tone']]

const controls = (result: 'met' | 'notMet' | 'unknown') => (day: Day) =>
  Object.values(day.profiles).reduce((sum, tally) => sum + tally[result], 0)
const findings = (level: string) => (day: Day) => day.findings[level] ?? 0

const charts: Record<string, Measure[]> = {
  'Open findings': [
    ['Critical', findings('critical'), 'bad'],
    ['High', findings('high'), 'warn'],
    ['Medium', findings('medium')],
    ['Low', findings('low'), 'idle'],
  ],
  'Controls of all profiles': [
    ['Met', controls('met'), 'ok'],
    ['Not met', controls('notMet'), 'bad'],
    ['Unknown', controls('unknown'), 'idle'],
  ],
  Certificates: [
    ['All', (day) => day.certificates],
    ['Unmanaged', (day) => day.unmanaged, 'warn'],
    ['Only classical', (day) => day.classical, 'idle'],
  ],
  Expiry: [
    ['Expired and in use', (day) => day.expired, 'bad'],
    ['Within 30 days', (day) => day.expiring, 'warn'],
  ],
}

/** Every date from the first day with figures to the last, so that a missing day shows as a gap. */
function datesOf(days: Day[]): string[] {
  const times = days.map(({ day }) => Date.parse(day))
  const dates = []
  for (let time = Math.min(...times); time <= Math.max(...times); time += 86_400_000)
    dates.push(new Date(time).toISOString().slice(0, 10))
  return dates
}

function Trends({ days }: { days: Day[] }) {
  const dates = datesOf(days)
  const byDate = new Map(days.map((day) => [day.day, day]))
  const seriesOf = ([name, value, tone]: Measure): Series => ({
    name,
    tone,
    values: dates.map((date) => byDate.get(date)).map((day) => day && value(day)),
  })
  return (
    <SimpleGrid cols={{ base: 1, md: 2 }}>
      {Object.entries(charts).map(([title, measures]) => (
        <Section key={title} title={title}>
          <Chart label={`${title} by day`} kind="line" labels={dates} series={measures.map(seriesOf)} />
        </Section>
      ))}
    </SimpleGrid>
  )
}

export default function PostureScreen() {
  const [{ days = '90' }] = useFilters()
  const tenant = useTenant()
  const figures = useRead(api.listDailyFigures, tenant, {
    query: { days: Number(days) },
    follows: [`${tenant}/assessment`],
  })
  const assessed = useRead(api.getAssessment, tenant, { enabled: useCan(api.getAssessment, tenant) }).data?.time
  const periods = { '': 'Last 90 days', 30: 'Last 30 days', 365: 'Last year', 800: 'All days' }
  return (
    <Page
      title="Posture"
      description={
        <>
          The last figures of each UTC day.{' '}
          {figures.data && (
            <>
              Today’s were counted <Time value={new Date(figures.dataUpdatedAt).toISOString()} />.{' '}
            </>
          )}
          {assessed && (
            <>
              Findings and controls were assessed <Time value={assessed} />.
            </>
          )}
        </>
      }
      actions={<ChoiceFilter param="days" label="Period" choices={periods} />}
    >
      <Loaded query={figures}>{({ days }) => <Trends days={days ?? []} />}</Loaded>
    </Page>
  )
}
