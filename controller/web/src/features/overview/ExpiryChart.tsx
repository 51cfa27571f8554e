import { Bar, BarChart, CartesianGrid, Legend, ResponsiveContainer, Tooltip, XAxis, YAxis } from 'recharts'
import type { Schemas } from '@/api'

const dayFormat = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' })
const axis = { axisLine: false, tickLine: false, tick: { fill: 'var(--muted)', fontSize: 11 } }
const bar = { stackId: 'all', isAnimationActive: false, maxBarSize: 22 }

export default function ExpiryChart({ weeks }: { weeks: Schemas['ExpiryWeek'][] }) {
  const data = weeks.map((week) => ({ ...week, day: dayFormat.format(new Date(week.startTime)) }))
  return (
    <ResponsiveContainer>
      <BarChart
        data={data}
        margin={{ top: 6 }}
        aria-label="Certificates by week of expiry. The arrow keys read each week."
      >
        <CartesianGrid vertical={false} stroke="var(--line)" />
        <XAxis dataKey="day" minTickGap={24} {...axis} />
        <YAxis width="auto" allowDecimals={false} {...axis} />
        <Tooltip
          cursor={{ fill: 'var(--sunken)' }}
          labelFormatter={(day) => `Week from ${day}`}
          contentStyle={{ background: 'var(--surface)', border: '1px solid var(--line)', borderRadius: 8 }}
          itemStyle={{ color: 'var(--text)', padding: 0 }}
        />
        <Legend
          iconType="circle"
          iconSize={8}
          formatter={(name) => <small style={{ color: 'var(--muted)' }}>{name}</small>}
        />
        <Bar dataKey="nodes" name="In use on nodes" fill="var(--mantine-color-brand-5)" {...bar} />
        <Bar dataKey="applications" name="Of applications" fill="var(--ok-fill)" {...bar} />
      </BarChart>
    </ResponsiveContainer>
  )
}
