import { Box, Text } from '@mantine/core'
import type { ReactNode } from 'react'
import {
  Area,
  Bar,
  CartesianGrid,
  ComposedChart,
  Line,
  ReferenceLine,
  ResponsiveContainer,
  Tooltip,
  XAxis,
  YAxis,
} from 'recharts'
import type { Schemas } from '@/api'

const dayFormat = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short', timeZone: 'UTC' })
const hourFormat = new Intl.DateTimeFormat('en-GB', {
  day: 'numeric',
  month: 'short',
  hour: '2-digit',
  minute: '2-digit',
})
const axis = { axisLine: false, tickLine: false, tick: { fill: 'var(--muted)', fontSize: 11 } }
const brand = 'var(--mantine-color-brand-5)'
const round = (value: number) => Number(value.toFixed(2))

/** A chart with its caption. */
export function Figure({ title, note, children }: { title: string; note: string; children: ReactNode }) {
  return (
    <Box component="figure" m={0} miw={0}>
      <figcaption>
        <Text fw={600} size="sm">
          {title}
        </Text>
        <Text c="dimmed" size="sm">
          {note}
        </Text>
      </figcaption>
      <Box h={160}>{children}</Box>
    </Box>
  )
}

function Chart({ label, data, children }: { label: string; data: { time: string }[]; children: ReactNode }) {
  return (
    <ResponsiveContainer>
      <ComposedChart
        data={data}
        margin={{ top: 10, right: 8 }}
        aria-label={`${label}. The arrow keys read each value.`}
      >
        <CartesianGrid vertical={false} stroke="var(--line)" />
        <XAxis dataKey="time" minTickGap={32} {...axis} />
        <YAxis width="auto" {...axis} />
        <Tooltip
          contentStyle={{ background: 'var(--surface)', border: '1px solid var(--line)', borderRadius: 8 }}
          itemStyle={{ color: 'var(--text)', padding: 0 }}
        />
        {children}
      </ComposedChart>
    </ResponsiveContainer>
  )
}

export function EstimateChart({
  label,
  days,
  limit,
}: {
  label: string
  days: Schemas['DayEstimate'][]
  limit?: number
}) {
  const data = days.map(({ startTime, low, expected, high }) => ({
    time: dayFormat.format(new Date(startTime)),
    expected: round(expected),
    interval: [round(low), round(high)],
  }))
  return (
    <Chart label={label} data={data}>
      <Area
        dataKey="interval"
        name="90 % interval"
        fill={brand}
        fillOpacity={0.2}
        stroke="none"
        isAnimationActive={false}
      />
      <Line
        dataKey="expected"
        name="Expected"
        stroke={brand}
        strokeWidth={2}
        dot={days.length < 5}
        isAnimationActive={false}
      />
      {limit && <ReferenceLine y={limit} stroke="var(--bad-fill)" strokeDasharray="4 4" ifOverflow="extendDomain" />}
    </Chart>
  )
}

export function RateChart({ label, hours }: { label: string; hours: Schemas['RateHour'][] }) {
  const data = hours.map(({ startTime, count, unusual }) => ({
    time: hourFormat.format(new Date(startTime)),
    [unusual ? 'unusual' : 'usual']: count,
  }))
  const bar = { stackId: 'all', maxBarSize: 22, isAnimationActive: false }
  return (
    <Chart label={label} data={data}>
      <Bar dataKey="usual" name="Events" fill={brand} {...bar} />
      <Bar dataKey="unusual" name="Events, unusual" fill="var(--bad-fill)" {...bar} />
    </Chart>
  )
}
