import { Button, Group, Stack, Text, TextInput } from '@mantine/core'
import { SquareTerminal } from 'lucide-react'
import { type ReactNode, useEffect, useEffectEvent, useState } from 'react'
import { type OperationId, Problem } from '@/api'
import { csmCommand } from '@/text/command'
import { lastId } from '@/text/names'
import type { ActionProps } from './Action'
import { CodeBlock } from './CodeBlock'
import { Effects } from './Effects'
import { Fields, type Values, valuesOf } from './Fields'
import { NameLink } from './NameLink'
import { Notice, ProblemNotice } from './Notice'
import { Prose } from './Prose'
import { useActionSteps } from './useActionSteps'

interface Props<Id extends OperationId, Plan> {
  action: ActionProps<Id, Plan>
  onClose: () => void
}

/** The content of an action's dialog. */
export function ActionForm<Id extends OperationId, Plan>({ action, onClose }: Props<Id, Plan>) {
  const { fields = [] } = action
  const [typed, setTyped] = useState<Values>({})
  const [typedName, setTypedName] = useState('')
  const [showCommand, setShowCommand] = useState(false)
  const values = valuesOf(fields, typed)
  const { name, review, confirm, hasPlan } = useActionSteps(action, values, onClose)

  const skipEmptyForm = useEffectEvent(() => hasPlan && fields.length === 0 && review.mutate())
  useEffect(() => void skipEmptyForm(), [])

  if (confirm.isSuccess && action.showResult)
    return <Finished onClose={onClose}>{action.showResult(confirm.data)}</Finished>
  if (confirm.error instanceof Problem && confirm.error.approval) {
    return (
      <Finished onClose={onClose}>
        <Notice tone="busy" role="status" title="A second person must approve this">
          <Text>
            Nothing has changed yet. <NameLink name={confirm.error.approval}>Follow the approval</NameLink>, and
            complete the request there.
          </Text>
        </Notice>
      </Finished>
    )
  }

  const reviewed = review.data
  const change = reviewed?.change
  const nameToType = change?.grave ? lastId(change.name) : undefined
  const outdated = confirm.error instanceof Problem && confirm.error.status === 412
  const planNext = hasPlan && (!reviewed || outdated)
  const error = confirm.error ?? review.error ?? reviewed?.refusal
  const command = action.command?.(values, reviewed?.own)
  const confirmLabel = change?.needsApproval ? 'Ask for approval' : (action.confirmLabel ?? action.label)
  const back = () => {
    review.reset()
    confirm.reset()
  }

  return (
    <form
      onSubmit={(event) => {
        event.preventDefault()
        event.stopPropagation()
        confirm.reset()
        ;(planNext ? review : confirm).mutate()
      }}
    >
      <Stack>
        {reviewed ? (
          <Stack role="status">
            {action.showPlan?.(reviewed.own)}
            {change && !action.showPlan && <Effects plan={change} />}
          </Stack>
        ) : (
          <>
            {action.description && (
              <Text c="dimmed">
                <Prose text={action.description} />
              </Text>
            )}
            <Fields
              fields={fields}
              values={values}
              onChange={(key, value) => setTyped((old) => ({ ...old, [key]: value }))}
            />
          </>
        )}
        {nameToType && (
          <TextInput
            label={`Type “${nameToType}” to confirm`}
            autoComplete="off"
            value={typedName}
            onChange={({ target }) => setTypedName(target.value)}
          />
        )}
        {error && <ProblemNotice error={error} />}
        {showCommand && command && (
          <CodeBlock code={csmCommand(name, [...command, ['--plan', !action.plan && change?.grave && change.hash]])} />
        )}
        <Group gap="xs" justify="end" pos="sticky" bottom={0} py="sm" mb={-12} bg="var(--mantine-color-body)">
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
          <Button variant="default" onClick={reviewed && fields.length > 0 ? back : onClose}>
            {reviewed && fields.length > 0 ? 'Back' : 'Cancel'}
          </Button>
          {/* The key moves the focus away, which keeps a second Enter from confirming a plan that has only just appeared. */}
          <Button
            key={String(planNext)}
            type="submit"
            color={action.danger && !planNext ? 'red' : undefined}
            loading={review.isPending || confirm.isPending}
            disabled={!planNext && (!!reviewed?.refusal || (!!nameToType && typedName !== nameToType))}
          >
            {planNext ? 'Show the plan' : confirmLabel}
          </Button>
        </Group>
      </Stack>
    </form>
  )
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
