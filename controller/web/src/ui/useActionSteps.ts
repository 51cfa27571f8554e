import { useMutation } from '@tanstack/react-query'
import {
  type ChangePlan,
  callUnchecked,
  type OperationId,
  planOf,
  type ResultOf,
  reasonHeader,
  refreshAll,
} from '@/api'
import type { ActionProps } from './Action'
import { announce } from './Announcements'
import type { Values } from './Fields'

/** The two requests of an action: the one for its plan, and the one that confirms exactly that plan. */
export function useActionSteps<Id extends OperationId, Plan>(
  action: ActionProps<Id, Plan>,
  values: Values,
  onClose: () => void,
) {
  const { operation } = action
  const name = action.nameOf?.(values) ?? action.name
  const headers = reasonHeader(values.reason)

  const review = useMutation({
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

  const confirm = useMutation({
    mutationFn: async () => {
      if (action.run) return (await action.run(values)) as ResultOf<Id>
      const hash = review.data?.change?.hash
      const result = await callUnchecked(operation, name, {
        body: action.body?.(values, review.data?.own as Plan),
        headers: { ...headers, ...action.headers, ...(hash && { 'CSM-Plan': hash }) },
        onWarning: (warning) => announce(warning, 'warn'),
      })
      await action.onDone?.(result)
      return result
    },
    onSuccess: () => {
      void refreshAll()
      if (action.showResult) return
      announce(`${action.title ?? action.label}: accepted`)
      onClose()
    },
  })

  return { name, review, confirm, hasPlan: !!(action.plan || (operation.planned && !action.run)) }
}
