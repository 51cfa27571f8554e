import { Text } from '@mantine/core'
import {
  type BodyOf,
  type ChangePlan,
  callUnchecked,
  type IfBodyRequired,
  type Operation,
  type OperationId,
  Problem,
  planOf,
  reasonHeader,
} from '@/api'
import { can } from '@/session/permissions'
import { useUser } from '@/session/session'
import { count, groupBy, someOf } from '@/text/format'
import { Action } from './Action'
import { announce } from './Announcements'
import type { Values } from './Fields'
import type { ActionProps } from './form/actionProps'
import { type Failure, forEach } from './form/each'
import { Findings } from './Notice'

interface Target {
  name: string
  /** The name by which people know it. */
  title: string
  guard?: string
  /** Replaces the operation, where one list mixes the system's resources with a tenant's. */
  operation?: Operation
  plan?: ChangePlan
}

interface Outcome<T = Target> {
  done: T[]
  failed: Failure<Target>[]
}

interface Props<Id extends OperationId, T>
  extends Pick<ActionProps<Id, never>, 'label' | 'description' | 'fields' | 'danger'> {
  operation: Operation<Id>
  targets: T[]
  /** What one target is, such as "certificate". */
  noun: string
  body?: (values: Values, target: T) => BodyOf<Id>
}

/** Runs an operation on many resources. It changes exactly those that its plan has shown, each by its own plan's hash. */
export function BulkAction<Id extends OperationId, T extends Target>(
  props: Props<Id, T> & IfBodyRequired<Id, { body: unknown }>,
) {
  const { operation, targets, noun, body, label, description, fields, danger }: Props<Id, T> = props
  const user = useUser()
  const operationOf = (target: T) => (target.operation ?? operation) as Operation<Id>
  const allowed = targets.filter((target) => can(user, operationOf(target), target.name, target.guard))

  async function plan(values: Values): Promise<Outcome<T>> {
    const outcome = await forEach(allowed, async (target) => {
      if (!operationOf(target).planned) return target
      const plan = await planOf(operationOf(target), target.name, {
        body: body?.(values, target),
        headers: reasonHeader(values.reason),
      })
      if (plan.grave) throw new Error('this needs a confirmation by name, on its own screen')
      return { ...target, plan }
    })
    if (outcome.done.length === 0 && outcome.failed[0]) throw outcome.failed[0].error
    return outcome
  }

  async function run(values: Values, { done: planned }: Outcome<T>) {
    const warnings = new Set<string>()
    const { done, failed } = await forEach(planned, (target) =>
      callUnchecked(operationOf(target), target.name, {
        body: body?.(values, target),
        headers: { ...reasonHeader(values.reason), ...(target.plan && { 'CSM-Plan': target.plan.hash }) },
        onWarning: (warning) => warnings.add(warning),
      }),
    )
    // These outlive the dialog, which ends with its rows.
    announce(`${label}: ${done.length} of ${count(planned.length, noun)} done`, failed.length > 0 ? 'warn' : 'ok')
    const problems = [...describeFailures(failed), ...warnings]
    if (problems.length > 0) announce(someOf(problems, 3, '; '), 'warn')
  }

  return (
    <Action<'whoami', Outcome<T>>
      {...{ label, description, fields, danger, plan, run }}
      operation={{ method: operation.method, suffix: operation.suffix }}
      name=""
      small
      hidden={allowed.length === 0}
      title={`${label}: ${count(allowed.length, noun)}`}
      typeToConfirm={danger ? ({ done }) => (done.length === 1 ? done[0]?.title : count(done.length, noun)) : undefined}
      showPlan={(outcome) => <Summary {...outcome} noun={noun} />}
      doneText=""
    />
  )
}

function describeFailures(failed: Failure<Target>[]): string[] {
  return groupBy(failed, ({ error }) =>
    error instanceof Problem && error.approval ? 'waits under Approvals' : error.message,
  ).map(([message, members]) => `Not done for ${someOf(members.map(({ item }) => item.title))}: ${message}`)
}

function Summary({ done, failed, noun }: Outcome & { noun: string }) {
  const effects = groupBy(
    done.flatMap(({ plan }) => plan?.effects ?? []),
    (effect) => effect,
  ).sort(([, a], [, b]) => b.length - a.length)
  const held = done.filter(({ plan }) => plan?.needsApproval).length
  return (
    <>
      <Findings findings={describeFailures(failed).map((message) => ({ message }))} />
      <Text mah={160} tabIndex={0} style={{ overflowY: 'auto' }}>
        <b>{count(done.length, noun)}:</b> {done.map(({ title }) => title).join(', ')}
      </Text>
      {held > 0 && <Text>A second person must approve {held} of them.</Text>}
      <Findings findings={effects.map(([message]) => ({ message }))} tone="idle" />
    </>
  )
}
