import { TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { ShieldCheck } from 'lucide-react'
import type { Schemas } from '@/api'
import { api, call } from '@/api'
import type { Word } from '@/text/command'
import { splitLines, splitList } from '@/text/format'
import { lastId } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import type { Field, Values } from '@/ui/Fields'
import { MigrationPlan } from './MigrationPlan'
import { refreshClients } from './refreshClients'

const watching = {
  label: 'Watch the clients for',
  description: 'Long enough to see each one that a pass would cut off',
}

const windowsField: Field = {
  key: 'windows',
  label: 'Restart only in these windows (UTC)',
  type: 'list',
  commas: true,
  placeholder: 'Any time, or such as Mon-Fri 01:00-05:00',
}

const paceField: Field = {
  key: 'pace',
  label: 'Pace',
  choices: {
    single: 'One node at a time',
    'by-rack': 'Up to 16 nodes of a rack at a time',
    'whole-racks': 'Up to a whole rack at a time',
  },
}

/** The plan without any choice. It has the defaults, and the names of the stages. */
function useDefaultPlan(cluster: string) {
  const { data } = useQuery({
    queryKey: ['default plan', cluster],
    queryFn: () => call(api.planSecureMigration, cluster, { body: {} }),
    gcTime: 0,
  })
  return data?.secure
}

/** While it is empty, it shows the time that the controller chooses for this cluster. */
function WatchInput({
  cluster,
  value,
  onChange,
}: {
  cluster: string
  value: string
  onChange: (text: string) => void
}) {
  const plan = useDefaultPlan(cluster)
  return (
    <TextInput
      {...watching}
      data-autofocus
      placeholder={plan?.quiet.replace('h0m0s', 'h')}
      value={value}
      onChange={({ target }) => onChange(target.value)}
    />
  )
}

const timingOf = ({ quiet, windows, pace }: Values) => ({
  quiet: quiet || undefined,
  windows: splitLines(windows),
  byRack: pace === 'by-rack' || undefined,
  wholeRacks: pace === 'whole-racks' || undefined,
})
const timingFlags = ({ quiet, windows, pace }: Values): Word[] => [
  ['--quiet-period', quiet],
  ...(pace && pace !== 'single' ? [`--${pace}`] : []),
  ...splitLines(windows).map((window): Word => ['--window', window]),
]

const review = (cluster: string) => ({
  name: cluster,
  showPlan: (plan: Schemas['MigrationPlan']) => <MigrationPlan plan={plan} />,
  blocked: ({ blockers, secure }: Schemas['MigrationPlan']) => !!(blockers?.length || secure?.securedBy),
  typeToConfirm: () => lastId(cluster),
  confirmLabel: 'Start',
  doneText: 'Started',
})

const goals = {
  'mutual-tls': 'Mutual TLS',
  logins: 'Mutual TLS, and logins by certificate',
  restart: 'Only a rolling restart',
}

export function StartMigration({
  cluster,
  label = 'Migrate or restart',
  small,
}: {
  cluster: string
  label?: string
  small?: boolean
}) {
  const request = (values: Values) => ({ ...timingOf(values), goal: values.goal as keyof typeof goals })
  return (
    <Action
      {...review(cluster)}
      operation={api.startMigration}
      label={label}
      small={small}
      title={`Migrate ${lastId(cluster)}`}
      fields={[
        { key: 'goal', label: 'Goal', choices: goals },
        { key: 'quiet', ...watching, initial: '24h', when: ({ goal }) => goal !== 'restart' },
        paceField,
        windowsField,
        reasonField,
      ]}
      plan={(values) => call(api.planMigration, cluster, { body: request(values) })}
      body={(values, { planHash }) => ({ ...request(values), planHash, reason: values.reason ?? '' })}
      command={(values, plan) => [
        'migration',
        plan ? 'start' : 'plan',
        ['-c', lastId(cluster)],
        ['--goal', values.goal],
        ...timingFlags(values),
        ['--plan', plan?.planHash],
        ['--reason', plan && values.reason],
      ]}
    />
  )
}

export function Secure({ cluster, primary }: { cluster: string; primary?: boolean }) {
  const useSkippable = () => useDefaultPlan(cluster)?.canSkip ?? []
  const useAddable = () => useDefaultPlan(cluster)?.canAdd ?? []
  const request = (values: Values) => ({
    ...timingOf(values),
    skip: splitList(values.skip),
    add: splitList(values.add),
  })
  return (
    <Action
      {...review(cluster)}
      operation={api.secureMigration}
      label="Secure"
      icon={ShieldCheck}
      primary={primary}
      small={!primary}
      title={`Secure ${lastId(cluster)}`}
      description="CSM pauses for clients that would lose access. It asks you to save new passwords, and later to confirm them. See docs/guides/secure.md"
      fields={[
        { key: 'quiet', ...watching, input: (value, onChange) => <WatchInput {...{ cluster, value, onChange }} /> },
        paceField,
        windowsField,
        { key: 'skip', label: 'Leave out these stages', type: 'list', pick: useSkippable, placeholder: 'None' },
        {
          key: 'add',
          label: 'Add these, even if they cost restarts',
          type: 'list',
          pick: useAddable,
          placeholder: 'None',
        },
        reasonField,
      ]}
      plan={async (values) => {
        await refreshClients(cluster)
        return call(api.planSecureMigration, cluster, { body: request(values) })
      }}
      body={(values, { planHash }) => ({ ...request(values), planHash, reason: values.reason ?? '' })}
      command={(values) => [
        'cluster',
        'secure',
        lastId(cluster),
        ...timingFlags(values),
        ['--skip', splitList(values.skip).join(',')],
        ['--add', splitList(values.add).join(',')],
        ['--reason', values.reason],
      ]}
    />
  )
}
