import { Anchor, Button, Group, Stack, Text, TextInput } from '@mantine/core'
import { SquareTerminal } from 'lucide-react'
import { type MouseEvent, type ReactNode, useEffect, useEffectEvent, useRef, useState } from 'react'
import { type OperationId, Problem } from '@/api'
import { csmCommand } from '@/text/command'
import { endangered } from '@/text/plans'
import { CodeBlock } from '../CodeBlock'
import { Effects } from '../Effects'
import { Fields, mistakesOf, valuesOf } from '../Fields'
import { Notice, ProblemNotice } from '../Notice'
import { Note } from '../Page'
import { Prose } from '../Prose'
import type { ActionProps } from './actionProps'
import { Conflict } from './Conflict'
import { conflictsOf } from './draft'
import { useActionSteps } from './useActionSteps'
import { useDraft } from './useDraft'

// The controller's text for this names two hashes and a flag of csm.
const outdatedPlan = new Error('Something has changed since this plan was made. Show the plan again.')

interface Props<Id extends OperationId, Plan, Result> {
  action: ActionProps<Id, Plan, Result>
  onClose: () => void
}

/** The content of an action's dialog. */
export function ActionForm<Id extends OperationId, Plan, Result>({ action, onClose }: Props<Id, Plan, Result>) {
  const { fields = [] } = action
  // The rows of a table share an action, and differ in what its fields start with.
  const start = !action.edits && fields.map(({ initial }) => initial)
  const draft = useDraft([action.name, action.operation.suffix, action.title ?? action.label, start], fields)
  const [typedName, setTypedName] = useState('')
  const [showCommand, setShowCommand] = useState(false)
  const values = valuesOf(fields, draft.typed)
  const { name, review, confirm, hasPlan } = useActionSteps(action, values, onClose, draft.forget)

  const skipEmptyForm = useEffectEvent(() => hasPlan && fields.length === 0 && review.send())
  useEffect(() => void skipEmptyForm(), [])

  const form = useRef<HTMLFormElement>(null)
  const refusal = confirm.error ?? review.error
  useEffect(() => void (refusal && focusMistake(form.current)), [refusal])

  if (confirm.isSuccess && action.showResult)
    return <Finished onClose={onClose}>{action.showResult(confirm.data as Result, values)}</Finished>
  if (confirm.error instanceof Problem && confirm.error.approval) {
    return (
      <Finished onClose={onClose}>
        <ProblemNotice error={confirm.error} />
        <Text>Nothing has changed yet.</Text>
      </Finished>
    )
  }

  const reviewed = review.data
  const change = reviewed?.change
  const nameToType =
    (reviewed && action.typeToConfirm?.(reviewed.own)) ??
    (change?.grave ? (action.knownAs ?? endangered(change.name)) : undefined)
  const conflicts = action.edits && !confirm.isPending && !confirm.isSuccess ? conflictsOf(fields, draft) : []
  const outdated = confirm.error instanceof Problem && confirm.error.status === 412
  const blocked = !!reviewed && !!action.blocked?.(reviewed.own)
  const planNext = hasPlan && (!reviewed || outdated || blocked)
  const planChanged = confirm.error instanceof Problem && confirm.error.reason === 'plan-hash'
  const error = planChanged ? outdatedPlan : (refusal ?? reviewed?.refusal)
  const mistakes = mistakesOf(error, fields, values)
  const marked = fields.filter(({ key }) => mistakes[key])
  const command = action.command?.(values, reviewed?.own)
  const confirmLabel = change?.needsApproval ? 'Ask for approval' : (action.confirmLabel ?? action.label)
  const back = () => {
    review.reset()
    confirm.reset()
  }
  const cancel = () => {
    draft.forget()
    onClose()
  }
  const resolveBy = (change: () => void) => () => {
    change()
    back()
  }

  return (
    <form
      ref={form}
      onSubmit={(event) => {
        event.preventDefault()
        event.stopPropagation()
        if (!planNext) return confirm.send()
        confirm.reset()
        review.send()
      }}
    >
      <Stack>
        {conflicts.length > 0 ? (
          <InView>
            <Conflict
              fields={conflicts}
              base={draft.base}
              onKeep={resolveBy(draft.rebase)}
              onDiscard={resolveBy(draft.reset)}
            />
          </InView>
        ) : (
          error && (
            <InView>
              {marked.length === 0 ? (
                <ProblemNotice error={error} />
              ) : (
                <Notice
                  tone="bad"
                  role="alert"
                  title={`Check ${marked.map(({ label }) => `“${label}”`).join(' and ')}`}
                >
                  {reviewed && marked.map(({ key }) => <Text key={key}>{mistakes[key]}</Text>)}
                </Notice>
              )}
            </InView>
          )
        )}
        {reviewed ? (
          <Stack role="status">
            {action.showPlan?.(reviewed.own, values)}
            {change && !action.showPlan && <Effects plan={change} title={action.knownAs && action.title} />}
          </Stack>
        ) : (
          <>
            {action.description && (
              <Text c="dimmed">
                <Prose text={action.description} />
              </Text>
            )}
            {draft.restored && (
              <Note>
                This is your unsaved draft.{' '}
                <Anchor component="button" type="button" inherit underline="always" onClick={draft.reset}>
                  Start again
                </Anchor>
              </Note>
            )}
            <Fields fields={fields} values={values} mistakes={mistakes} onChange={draft.set} />
          </>
        )}
        {/* It stands below the plan, so that on a small screen the user passes each warning first. */}
        {nameToType && !reviewed?.refusal && !blocked && (
          <TextInput
            label={`Type “${nameToType}” to confirm`}
            autoComplete="off"
            value={typedName}
            onChange={({ target }) => setTypedName(target.value)}
          />
        )}

        <Stack pos="sticky" bottom={0} py="sm" mb={-12} bg="var(--mantine-color-body)" style={{ zIndex: 2 }}>
          {showCommand && command && (
            <CodeBlock
              code={csmCommand(name, [...command, ['--plan', !action.plan && change?.grave && change.hash]])}
            />
          )}
          <Group gap="xs" justify="end">
            {command && (
              <Button
                variant="subtle"
                mr="auto"
                px="xs"
                c="var(--link)"
                leftSection={<SquareTerminal size={16} />}
                aria-expanded={showCommand}
                onClick={() => setShowCommand(!showCommand)}
              >
                csm command
              </Button>
            )}
            <Button variant="default" onClick={reviewed && fields.length > 0 ? back : cancel}>
              {reviewed && fields.length > 0 ? 'Back' : 'Cancel'}
            </Button>
            {/* The key moves the focus away, which keeps a second Enter from confirming a plan that has only just appeared. */}
            <Button
              key={String(planNext)}
              type="submit"
              onClick={ignoreDoubleClick}
              color={action.danger && !planNext ? 'red' : undefined}
              loading={review.isPending || confirm.isPending}
              disabled={
                conflicts.length > 0 ||
                (!planNext && (!!reviewed?.refusal || (!!nameToType && typedName !== nameToType)))
              }
            >
              {blocked ? 'Check again' : planNext ? 'Show the plan' : confirmLabel}
            </Button>
          </Group>
        </Stack>
      </Stack>
    </form>
  )
}

/** The second half of a double click would confirm the plan that the first half has asked for. */
function ignoreDoubleClick(event: MouseEvent) {
  if (event.detail > 1) event.preventDefault()
}

function Finished({ children, onClose }: { children: ReactNode; onClose: () => void }) {
  return (
    <Stack>
      {children}
      <Button ml="auto" autoFocus onClick={onClose}>
        Done
      </Button>
    </Stack>
  )
}

const scrollTo = (element: HTMLElement | null) => void element?.scrollIntoView({ block: 'center' })

function focusMistake(form: HTMLFormElement | null) {
  const input = form?.querySelector<HTMLElement>('[data-error] :is(input, select, textarea)') ?? null
  input?.focus()
  scrollTo(input)
}

/** The submit button is always visible, so the answer to it must be too. */
function InView({ children }: { children: ReactNode }) {
  return <div ref={scrollTo}>{children}</div>
}
