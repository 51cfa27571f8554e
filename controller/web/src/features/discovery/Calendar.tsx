import { Button, Group, Text, Title, UnstyledButton } from '@mantine/core'
import { api, useRead } from '@/api'
import { type Filters, useFilters, useTenant } from '@/app/location'
import { Loaded } from '@/ui/Loaded'
import { Note } from '@/ui/Page'
import { Status } from '@/ui/Status'
import classes from './Calendar.module.css'
import { sourcesOf, tones } from './Items'

const weekdays = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun']
const statuses = ['unmanaged', 'issued', 'managed'] as const
const isoDate = (date: Date) => date.toISOString().slice(0, 10)

/** The month and the day that the link names, and the inventory's filter for them. */
export function periodOf(filters: Filters) {
  const linked = new Date(`${filters.month}-01T00:00:00Z`)
  const shown = Number.isNaN(linked.getTime()) ? new Date() : linked
  const dateOf = (day: number, months = 0) =>
    new Date(Date.UTC(shown.getUTCFullYear(), shown.getUTCMonth() + months, day))
  const days = Array.from({ length: dateOf(0, 1).getUTCDate() }, (_, i) => i + 1)
  const picked = days.find((day) => isoDate(dateOf(day)) === filters.day)

  const [from, before] = picked ? [dateOf(picked), dateOf(picked + 1)] : [dateOf(1), dateOf(1, 1)]
  return { dateOf, days, picked, filter: `idle=false AND notAfter>${isoDate(from)} AND notAfter<${isoDate(before)}` }
}

/** Narrows the inventory to what expires in a month, or on a day. */
export function Calendar() {
  const tenant = useTenant()
  const [filters, setFilters] = useFilters()
  const { dateOf, days, picked } = periodOf(filters)
  const monthAt = (months: number) => isoDate(dateOf(1, months)).slice(0, 7)
  const title = dateOf(1).toLocaleDateString('en', { month: 'long', year: 'numeric', timeZone: 'UTC' })
  const calendar = useRead(api.getExpiryCalendar, tenant, { query: { month: monthAt(0) }, follows: sourcesOf(tenant) })
  return (
    <>
      <Group gap="xs" mb="md">
        <div style={{ marginRight: 'auto' }}>
          <Title order={2}>{picked ? `Expiring on ${picked} ${title}` : `Expiring in ${title}`}</Title>
          <Note>Days are in UTC. Their numbers ignore the filters above.</Note>
        </div>
        <Button variant="default" onClick={() => setFilters({ month: monthAt(-1), day: undefined })}>
          Previous month
        </Button>
        <Button variant="default" onClick={() => setFilters({ month: monthAt(1), day: undefined })}>
          Next month
        </Button>
      </Group>
      <Loaded query={calendar}>
        {(data) => (
          <div className={classes.month}>
            {weekdays.map((weekday) => (
              <Text key={weekday} size="sm" px={6}>
                {weekday}
              </Text>
            ))}
            {days.map((day) => {
              const date = isoDate(dateOf(day))
              const counts = data.days?.find((counted) => counted.date === date)
              return (
                <UnstyledButton
                  key={day}
                  className={classes.day}
                  style={{ gridColumnStart: dateOf(day).getUTCDay() || 7 }}
                  aria-pressed={day === picked}
                  onClick={() => setFilters({ day: day === picked ? undefined : date })}
                >
                  {day}
                  {statuses
                    .filter((status) => counts?.[status])
                    .map((status) => (
                      <span key={status} className={classes.count} data-tone={tones[status]}>
                        {counts?.[status]} <span className={classes.word}>{status}</span>
                      </span>
                    ))}
                </UnstyledButton>
              )
            })}
          </div>
        )}
      </Loaded>
      <Group gap="xs" mb="md" hiddenFrom="md">
        {statuses.map((status) => (
          <Status key={status} state={status} tone={tones[status]} />
        ))}
      </Group>
    </>
  )
}
