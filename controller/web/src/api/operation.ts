import type { components, operations } from './generated/schema'

export type Schemas = components['schemas']
export type OperationId = keyof operations

/** One operation of the REST API. The constants in generated/operations.ts are its only values. */
export interface Operation<Id extends OperationId = OperationId> {
  method: string
  /** What follows the resource's name in the path, or the whole path if it has no parameters. */
  suffix: string
  permission?: string
  /** The controller computes a plan for it, which the user confirms. */
  planned?: boolean
  /** It waits for an HSM or another CA, and may take minutes. */
  slow?: boolean
  /** Never set. It carries the operation's types. */
  id?: Id
}

type Json<T> = T extends { content: { 'application/json': infer Value } } ? Value : never
type OrUndefined<T> = [T] extends [never] ? undefined : T
type Success<Responses> = Responses[keyof Responses & (200 | 201 | 202 | 204)]

export type BodyOf<Id extends OperationId> = OrUndefined<Json<NonNullable<operations[Id]['requestBody']>>>
/** Yes if the operation requires a body, and else No. */
export type IfBodyRequired<Id extends OperationId, Yes, No = unknown> = operations[Id] extends { requestBody: object }
  ? Yes
  : No
export type QueryOf<Id extends OperationId> = operations[Id]['parameters']['query']
export type ResultOf<Id extends OperationId> = OrUndefined<Json<Success<operations[Id]['responses']>>>
export type ItemOf<Id extends OperationId> = ResultOf<Id> extends { items: (infer Item)[] | null } ? Item : never

/** What the controller says about a change before it makes it. */
export type ChangePlan = Schemas['ChangePlan']

/** The resource or collection that an operation acts on. Permissions and live updates both go by this name. */
export function targetOf(operation: Operation, name: string): string {
  return name + operation.suffix.replace(/:\w+$/, '')
}
