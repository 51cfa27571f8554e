import { Stack } from '@mantine/core'
import { api, type Schemas } from '@/api'
import { ancestor, lastId } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { Findings } from '@/ui/Notice'
import { Section } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { type Step, Steps } from './Steps'

type Rollout = Schemas['Rollout']

const verbs = [
  {
    verb: 'pause',
    label: 'Pause',
    operation: api.pauseRollout,
    states: ['running', 'rolling-back'],
    effect: 'No further node starts. Nodes that are changing finish.',
  },
  {
    verb: 'resume',
    label: 'Resume',
    operation: api.resumeRollout,
    states: ['paused', 'halted'],
    effect: 'The rollout continues with the next node.',
  },
  {
    verb: 'abort',
    label: 'Abort',
    operation: api.abortRollout,
    states: ['running', 'paused', 'halted'],
    effect: 'The rollout ends. Renewed nodes keep their new certificates.',
  },
  {
    verb: 'rollback',
    label: 'Roll back',
    operation: api.rollbackRollout,
    states: ['running', 'paused', 'halted'],
    effect: 'The nodes that it changed are changed back, in reverse order.',
  },
] as const

/** A rollout that is under way. One that belongs to a rotation has no controls of its own. */
export function RolloutProgress({ rollout, controls }: { rollout: Rollout; controls: boolean }) {
  const actions = verbs.map(({ verb, label, operation, states, effect }) => (
    <Action<`${typeof verb}Rollout`>
      key={verb}
      operation={operation}
      name={rollout.name}
      label={label}
      small
      hidden={!controls || !(states as readonly string[]).includes(rollout.state)}
      danger={verb === 'abort' || verb === 'rollback'}
      title={`${label} the rollout`}
      description={effect}
      fields={[reasonField]}
      body={({ reason = '' }) => ({ reason })}
      command={({ reason }) => [
        'rollout',
        verb,
        lastId(rollout.name),
        ['-c', lastId(ancestor(rollout.name, 'clusters'))],
        ['--reason', reason],
      ]}
    />
  ))
  // A rotation that owns the rollout shows its pause.
  const awaits = rollout.awaits?.filter(({ cause }) => controls || cause?.code !== 'rollout-paused')
  return (
    <Section
      title={controls ? 'Rollout' : 'Waves of this phase'}
      description={
        controls && (
          <>
            {rollout.reason} · started by <Actor actor={rollout.creator} /> <Time value={rollout.createTime} />
          </>
        )
      }
      actions={
        <>
          <Status state={rollout.state} />
          {actions}
        </>
      }
    >
      <Stack>
        <Steps label="Waves" steps={(rollout.waves ?? []).map(stepOf)} />
        <Findings findings={awaits} tone={rollout.state === 'running' ? 'busy' : 'warn'} />
      </Stack>
    </Section>
  )
}

function stepOf(wave: Schemas['WaveView']): Step {
  const nodes = wave.nodes ?? []
  const proved = nodes.filter(({ phase }) => phase === 'proved').length
  const failed = nodes.filter(({ phase }) => phase === 'failed').length
  return {
    title: wave.title,
    detail: `${proved} of ${nodes.length} proved${failed ? `, ${failed} failed` : ''}`,
    tone: failed ? 'bad' : ({ pending: 'idle', open: 'busy', done: 'ok' } as const)[wave.state],
    progress: proved / Math.max(nodes.length, 1),
  }
}
