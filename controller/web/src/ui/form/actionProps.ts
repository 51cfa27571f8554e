import type { LucideIcon } from 'lucide-react'
import type { ReactNode } from 'react'
import type { BodyOf, Operation, OperationId, ResultOf } from '@/api'
import type { Word } from '@/text/command'
import type { Field, Values } from './field'

export interface ActionProps<Id extends OperationId, Plan, Result = ResultOf<Id>> {
  operation: Operation<Id>
  /** The resource, or the parent of the collection. */
  name: string
  /** Replaces name in the request, if the user types a part of it. */
  nameOf?: (values: Values) => string
  /** The resource whose permission counts, if that is not name. */
  guard?: string
  /** What people call the resource, if its ID is a hash. */
  knownAs?: string

  label: string
  icon?: LucideIcon
  primary?: boolean
  small?: boolean
  danger?: boolean
  /** Hides the button, but leaves an open dialog in place. */
  hidden?: boolean

  title?: string
  description?: string
  confirmLabel?: string
  fields?: Field[]

  /** For operations with a plan of their own. The plans of planned operations need no code. */
  plan?: (values: Values) => Promise<Plan>
  showPlan?: (plan: Plan, values: Values) => ReactNode
  body?: (values: Values, plan: Plan) => BodyOf<Id>
  /** The resource that the fields' initial values come from. A change of them is a conflict, which the user resolves. */
  edits?: { etag?: string }
  /** The ETag to send in place of that of `edits`, such as the one that the action's own plan has shown. */
  etagOf?: (plan: Plan) => string | undefined | Promise<string>
  /** The text that confirms the plan. By default, a grave plan asks for the name of what it endangers. */
  typeToConfirm?: (plan: Plan) => string | undefined
  /** Replaces the message after a success. '' shows none. */
  doneText?: string
  /** Whether the action's own plan forbids going on. */
  blocked?: (plan: Plan) => boolean
  /** Replaces the call of the operation. Name its result in the third type argument, to show it. */
  run?: (values: Values, plan: Plan) => Promise<unknown>
  /** The csm command that does the same. Only bulk actions and those on the user's own login have none. */
  command?: (values: Values, plan?: Plan) => Word[]
  /** Keeps the dialog open to show the response. */
  showResult?: (result: NoInfer<Result>, values: Values) => ReactNode
  /** Runs after the request. The dialog waits for it, and shows its error. */
  onDone?: (result: ResultOf<Id>) => unknown
}
