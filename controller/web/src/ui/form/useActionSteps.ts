import {
  type ChangePlan,
  callUnchecked,
  type OperationId,
  Problem,
  planOf,
  type ResultOf,
  reasonHeader,
  refreshAll,
} from '@/api'
import { useSend } from '@/api/useSend'
import { outcomeOf } from '@/text/outcome'
import { announce } from '../Announcements'
import type { Values } from '../Fields'
import type { ActionProps } from './actionProps'

/** The two requests of an action: the one for its plan, and the one that confirms exactly that plan. */
export function useActionSteps<Id extends OperationId, Plan>(
  action: ActionProps<Id, Plan, never>,
  values: Values,
  onClose: () => void,
  onSent: () => void,
) {
  const { operation } = action
  const name = action.nameOf?.(values) ?? action.name
  const headers = reasonHeader(values.reason)

  const review = useSend({
    mutationFn: async () => {
      const own = (await action.plan?.(values)) as Plan
      const body = action.body?.(values, own)
      let change: ChangePlan | undefined
      try {
        if (operation.planned) change = await planOf(operation, name, { body, headers })
      } catch (error) {
        // The operation's own plan explains a refusal, so show both.
        if (!action.plan) throw error
        return { own, refusal: error as Error }
      }
      return { own, change }
    },
  })

  const confirm = useSend({
    once: true,
    mutationFn: async () => {
      if (action.run) return (await action.run(values, review.data?.own as Plan)) as ResultOf<Id>
      // The form submits only without a conflict, so this version holds the values that the user started from.
      const etag = (await action.etagOf?.(review.data?.own as Plan)) ?? action.edits?.etag
      const hash = review.data?.change?.hash
      const result = await callUnchecked(operation, name, {
        body: action.body?.(values, review.data?.own as Plan),
        headers: { ...headers, ...(etag && { 'If-Match': etag }), ...(hash && { 'CSM-Plan': hash }) },
        onWarning: (warning) => announce(warning, 'warn'),
      })
      await action.onDone?.(result)
      return result
    },
    onError: (error) => {
      if (!(error instanceof Problem)) return
      if (error.approval) onSent()
      if (error.status === 409 || error.status === 412) void refreshAll()
    },
    onSuccess: () => {
      onSent()
      void refreshAll()
      if (action.showResult) return
      const text =
        action.doneText ??
        (action.edits ? 'Saved your changes' : outcomeOf(operation, name, values.id ?? values.username))
      if (text) announce(text)
      onClose()
    },
  })

  return { name, review, confirm, hasPlan: !!(action.plan || (operation.planned && !action.run)) }
}
