import { Stack, Text } from '@mantine/core'
import { api, call, type Schemas, useRead } from '@/api'
import { useCan } from '@/session/permissions'
import { count, splitList } from '@/text/format'
import { lastId } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { Findings } from '@/ui/Notice'
import { Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { ClientsAtRisk, exceptField } from './ClientsAtRisk'
import { hasCause } from './changes'
import { splitReasons } from './clients'
import { type Step, Steps } from './Steps'

type Rotation = Schemas['Rotation']

const forward = [
  { phase: 'distribute', title: 'Distribute', detail: 'Nodes trust the new CA' },
  { phase: 'reissue', title: 'Reissue', detail: 'Nodes get its certificates' },
  { phase: 'reissued', title: 'Confirm', detail: 'You retire the old CA' },
  { phase: 'retire', title: 'Retire', detail: 'Nodes stop trusting the old CA' },
]

const backward = [
  { phase: 'undo-reissue', title: 'Undo the reissue', detail: 'Nodes return to the old CA' },
  { phase: 'undo-distribute', title: 'Undo the distribution', detail: 'Nodes stop trusting the new CA' },
]

const outgoing = ({ phase, authorityBefore, authorityAfter }: Rotation) =>
  phase.startsWith('undo') ? authorityAfter : authorityBefore

const automaticForward = forward.map((step) =>
  step.phase === 'reissued' ? { ...step, detail: 'CSM retires the old CA' } : step,
)

function stepsOf({ phase, automatic }: Rotation): Step[] {
  const phases = phase.startsWith('undo') ? backward : automatic ? automaticForward : forward
  const current = phases.findIndex((step) => step.phase === phase)
  return phases.map((step, i) => ({
    ...step,
    tone: i < current ? 'ok' : i === current ? 'busy' : 'idle',
    progress: i <= current ? 1 : 0,
  }))
}

export function RotationProgress({ rotation: listed }: { rotation: Rotation }) {
  // A listed rotation lacks what it waits for, and never says "halted".
  const enabled = useCan(api.getRotation, listed.name)
  const rotation = useRead(api.getRotation, listed.name, { follows: [listed.cluster], enabled }).data ?? listed
  const { state, phase } = rotation
  const { clients, others } = splitReasons(rotation.reasons)
  const stopped = state === 'paused' || state === 'halted'
  const needsResume =
    stopped || hasCause(rotation.reasons, 'closing-failed') || (phase !== 'reissued' && clients.length > 0)
  const reversible = ['distribute', 'reissue', 'reissued'].includes(phase)
  return (
    <Section
      title={
        rotation.kind === 'takeover'
          ? `Take-over by ${lastId(rotation.authorityAfter)}`
          : rotation.kind === 'peer'
            ? 'Rotation of the peer CA'
            : `Rotation from ${lastId(rotation.authorityBefore)} to ${lastId(rotation.authorityAfter)}`
      }
      description={
        <>
          {rotation.reason} · started by <Actor actor={rotation.creator} /> <Time value={rotation.createTime} />
        </>
      }
      actions={
        <>
          <Status state={state} />
          <Control rotation={rotation} verb="pause" hidden={stopped} />
          <Control rotation={rotation} verb="resume" hidden={!needsResume} />
          <Control rotation={rotation} verb="rollback" hidden={!reversible} />
          <Retire rotation={rotation} />
        </>
      }
    >
      <Stack>
        <Steps label="Phases" steps={stepsOf(rotation)} />
        <ClientsAtRisk clients={clients} authority={outgoing(rotation)} />
        <Findings findings={others.filter(({ code }) => code !== 'waves')} tone={stopped ? 'warn' : 'busy'} />
        {rotation.next && phase !== 'reissued' && (
          <Text>
            Next: <Prose text={rotation.next} />
          </Text>
        )}
      </Stack>
    </Section>
  )
}

const controls = {
  pause: {
    label: 'Pause',
    operation: api.pauseRotation,
    effect: 'No further node starts. Nodes that are changing finish.',
  },
  resume: { label: 'Resume', operation: api.resumeRotation, effect: 'The rotation continues with the next node.' },
  rollback: {
    label: 'Roll back',
    operation: api.rollbackRotation,
    effect: 'The cluster returns to its previous CA, wave by wave.',
  },
}

function Control({ rotation, verb, hidden }: { rotation: Rotation; verb: keyof typeof controls; hidden: boolean }) {
  const { label, operation, effect } = controls[verb]
  return (
    <Action<`${typeof verb}Rotation`>
      operation={operation}
      name={rotation.name}
      label={label}
      small
      hidden={hidden}
      danger={verb === 'rollback'}
      title={`${label} the rotation`}
      description={effect}
      fields={
        verb === 'resume'
          ? [exceptField(outgoing(rotation), async () => splitReasons(rotation.reasons)), reasonField]
          : [reasonField]
      }
      body={({ reason = '', except }) => ({ reason, except: splitList(except) })}
      command={({ reason, except }) => [
        'rotation',
        verb,
        ['-c', lastId(rotation.cluster)],
        ['--except', splitList(except).join(',')],
        ['--reason', reason],
      ]}
    />
  )
}

function Retire({ rotation }: { rotation: Rotation }) {
  const plan = () => call(api.planRetireRotation, rotation.name)
  return (
    <Action
      operation={api.retireRotation}
      name={rotation.name}
      label="Retire the old CA"
      small
      primary
      danger
      hidden={rotation.phase !== 'reissued' || rotation.automatic}
      title={`Retire ${lastId(rotation.authorityBefore)} from ${lastId(rotation.cluster)}`}
      description="The nodes stop trusting the old CA. After this you cannot roll back."
      {...(rotation.kind === 'takeover' && {
        label: 'Finish the take-over',
        title: `Finish the take-over of ${lastId(rotation.cluster)}`,
        description: 'The agents delete the previous keystores. After this you cannot roll back.',
        doneText: 'Finishing the take-over',
      })}
      fields={[exceptField(rotation.authorityBefore, plan), reasonField]}
      plan={plan}
      showPlan={(plan, { except }) => (
        <Stack>
          <Text>
            {count(plan.withdrawSha256?.length ?? 0, 'anchor')} will be removed from{' '}
            {count(plan.members?.length ?? 0, 'node')}. After this you cannot roll back.
          </Text>
          <Findings findings={plan.reasons?.filter(({ node }) => !plan.clients?.some(({ name }) => name === node))} />
          <ClientsAtRisk clients={plan.clients} authority={rotation.authorityBefore} except={except} />
        </Stack>
      )}
      body={({ reason = '', except }, plan) => ({ reason, except: splitList(except), planHash: plan.hash })}
      command={({ reason, except }, plan) => [
        'rotation',
        'retire',
        ['-c', lastId(rotation.cluster)],
        plan ? ['--plan', plan.hash] : '--dry-run',
        ['--except', splitList(except).join(',')],
        ['--reason', reason],
      ]}
    />
  )
}
