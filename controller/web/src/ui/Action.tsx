import { Button, Modal } from '@mantine/core'
import { useState } from 'react'
import type { IfBodyRequired, OperationId, ResultOf } from '@/api'
import { useCan } from '@/session/permissions'
import type { Field } from './Fields'
import { ActionForm } from './form/ActionForm'
import type { ActionProps } from './form/actionProps'
import { useDialogRequest } from './remedy/request'

/** The value of a field with the key "reason" also goes into the audit log. */
export const reasonField: Field = {
  key: 'reason',
  label: 'Reason',
  description: 'Recorded in the audit log',
  required: true,
}
export const optionalReasonField: Field = { ...reasonField, required: false }

/** A button with a dialog that asks, shows the plan, and confirms. Users without the permission do not see it. */
export function Action<Id extends OperationId, Plan = undefined, Result = ResultOf<Id>>(
  props: ActionProps<Id, Plan, Result> & IfBodyRequired<Id, { body: unknown } | { run: unknown }>,
) {
  const { operation, name, guard, label, icon: Icon, primary, small, hidden, title = label } = props
  const allowed = useCan(operation, name, guard)
  const [opened, setOpened] = useState(false)
  const close = () => setOpened(false)
  useDialogRequest(operation, name, allowed && !hidden, setOpened)
  return (
    <>
      {allowed && !hidden && (
        <Button
          variant={primary ? 'filled' : 'default'}
          size={small ? 'xs' : 'sm'}
          aria-haspopup="dialog"
          leftSection={Icon && <Icon size={small ? 14 : 16} />}
          onClick={() => setOpened(true)}
        >
          {label}
        </Button>
      )}
      <Modal opened={opened} onClose={close} title={title} closeOnClickOutside={false}>
        <ActionForm action={props} onClose={close} />
      </Modal>
    </>
  )
}
