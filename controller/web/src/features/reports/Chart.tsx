import { Bar, CartesianGrid, ComposedChart, Legend, Line, ResponsiveContainer, Tooltip, XAxis, YAxis } from 'recharts'

export interface Series {
  name: string
  tone?: 'ok' | 'warn' | 'bad' | 'idle'
  /** One for each label. A line has a gap where a value is undefined. */
  values: (number | undefined)[]
}

interface Props {
  /** Names the chart for screen readers. */
  label: string
  kind: 'bar' | 'line'
  labels: string[]
  series: Series[]
}

const axis = { axisLine: false, tickLine: false, tick: { fill: 'var(--muted)', fontSize: 11 } }

export function Chart({ label, kind, labels, series }: Props) {
  const data = labels.map((name, i) => ({ name, ...series.map(({ values }) => values[i]) }))
  return (
    <ResponsiveContainer height={240}>
      <ComposedChart
        data={data}
        margin={{ top: 6, right: 12 }}
        aria-label={`${label}. The arrow keys read each value.`}
      >
        <CartesianGrid vertical={false} stroke="var(--line)" />
        <XAxis dataKey="name" scale="band" minTickGap={24} {...axis} />
        <YAxis width="auto" allowDecimals={false} {...axis} />
        <Tooltip
          contentStyle={{ background: 'var(--surface)', border: '1px solid var(--line)', borderRadius: 8 }}
          itemStyle={{ color: 'var(--text)', padding: 0 }}
        />
        <Legend
          iconType="circle"
          iconSize={8}
          formatter={(name) => <small style={{ color: 'var(--muted)' }}>{name}</small>}
        />
        {series.map(({ name, tone }, i) => {
          const color = tone ? `var(--${tone}-fill)` : 'var(--mantine-color-brand-5)'
          const shared = { name, dataKey: String(i), isAnimationActive: false, fill: color }
          return kind === 'bar' ? (
            <Bar key={name} maxBarSize={40} {...shared} />
          ) : (
            <Line key={name} stroke={color} strokeWidth={2} dot={{ r: labels.length > 100 ? 0.5 : 2 }} {...shared} />
          )
        })}
      </ComposedChart>
    </ResponsiveContainer>
  )
}
