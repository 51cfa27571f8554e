import { noteAge } from './age'
import type { BodyOf, ChangePlan, IfBodyRequired, Operation, OperationId, QueryOf, ResultOf } from './operation'
import { encodeBody } from './privateKeys'
import { type Problem, problemOf, unreachable } from './problem'
import { noteRestored } from './restored'

export interface CallOptions<Id extends OperationId> {
  body?: BodyOf<Id>
  query?: QueryOf<Id>
  headers?: Record<string, string>
  signal?: AbortSignal
  /** Receives what the controller wants the user to know about a successful request. */
  onWarning?: (warning: string) => void
}

/** The arguments after the operation. They cannot leave out a body that it requires. */
type Arguments<Id extends OperationId> = IfBodyRequired<
  Id,
  [name: string, options: CallOptions<Id> & { body: object }],
  [name?: string, options?: CallOptions<Id>]
>

// The controller gives up after 30 s, or after 70 minutes for a slow operation.
const usualTimeout = 40_000
const slowTimeout = 71 * 60_000

/** Receives an event whenever a response says that the session has ended or changed. */
export const sessionChanges = new EventTarget()

/** Calls an operation on the named resource, or on the named parent of a collection. It throws a Problem. */
export function call<Id extends OperationId>(operation: Operation<Id>, ...[name, options]: Arguments<Id>) {
  return callUnchecked(operation, name ?? '', options ?? {})
}

/** Like call, for generic code whose own types require the body. */
export async function callUnchecked<Id extends OperationId>(
  operation: Operation<Id>,
  name: string,
  options: CallOptions<Id>,
) {
  const response = await send(operation, name, options)
  const warning = response.headers.get('CSM-Warning')
  if (warning) options.onWarning?.(warning)
  const text = await response.text()
  return (text ? JSON.parse(text) : undefined) as ResultOf<Id>
}

/** Reads a resource with the ETag for a later If-Match. Some resources have it only in the header. */
export async function getForUpdate<Id extends OperationId>(operation: Operation<Id>, name: string) {
  const response = await send(operation, name, {})
  return { resource: (await response.json()) as ResultOf<Id>, etag: response.headers.get('ETag') ?? '' }
}

/** Asks what a planned operation would do. It changes nothing. */
export async function planOf<Id extends OperationId>(operation: Operation<Id>, name: string, options: CallOptions<Id>) {
  const query = { planOnly: true } as QueryOf<Id>
  return (await (await send(operation, name, { ...options, query })).json()) as ChangePlan
}

/** The header that puts a reason into the audit log. A header holds bytes, so the text is sent as UTF-8. */
export function reasonHeader(reason: string | undefined): Record<string, string> {
  return reason ? { 'CSM-Reason': String.fromCharCode(...new TextEncoder().encode(reason)) } : {}
}

/** Calls an operation whose response is a file. */
export async function download<Id extends OperationId>(operation: Operation<Id>, ...[name, options]: Arguments<Id>) {
  return (await send(operation, name ?? '', options ?? {})).blob()
}

async function send<Id extends OperationId>(operation: Operation, name: string, options: CallOptions<Id>) {
  const timeout = operation.slow ? slowTimeout : usualTimeout
  const request = async () => {
    const response = await fetchOnce(operation.method, urlOf(operation, name, options.query), options, timeout)
    noteAge(response.headers.get('CSM-Age'))
    return response
  }
  let response = await request()
  noteRestored(response)
  if (response.ok) return response
  let problem = await problemOf(response)
  if (problem.reason === 'token-expired' && (await refreshSession())) {
    response = await request()
    if (response.ok) return response
    problem = await problemOf(response)
  }
  if (concernsSession(problem) && !/^(auth|whoami)/.test(operation.suffix))
    sessionChanges.dispatchEvent(new Event('change'))
  throw problem
}

function concernsSession({ status, reason }: Problem): boolean {
  return status === 401 || reason === 'password-change-required' || reason === 'mfa-enrolment-required'
}

function urlOf(operation: Operation, name: string, query: object = {}): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '')
  const search = new URLSearchParams(given.map(([key, value]) => [key, String(value)]))
  // Names can come from the link. Encoding keeps them from adding a verb or a query.
  const path = name.split('/').map(encodeURIComponent).join('/')
  return `/v1/${path}${operation.suffix}${search.size > 0 ? `?${search}` : ''}`
}

async function fetchOnce(
  method: string,
  url: string,
  options: Omit<CallOptions<OperationId>, 'body'> & { body?: unknown },
  timeout = usualTimeout,
) {
  const { headers, signal } = options
  const body = encodeBody(options.body)
  const deadline = AbortSignal.timeout(timeout)
  try {
    return await fetch(url, {
      method,
      headers: { 'Content-Type': 'application/json', 'CSM-CSRF': '1', ...headers },
      body,
      signal: signal ? AbortSignal.any([signal, deadline]) : deadline,
    })
  } catch (error) {
    throw signal?.aborted ? error : unreachable()
  }
}

let refreshing: Promise<boolean> | undefined

/** Exchanges the session's cookies for new ones. Concurrent requests share one exchange. */
function refreshSession(): Promise<boolean> {
  refreshing ??= fetchOnce('POST', '/v1/auth:refresh', { body: {} })
    .then(async (response) => {
      // A controller without a quorum cannot refresh, but that does not end the session.
      if (!response.ok && response.status !== 401) throw await problemOf(response)
      return response.ok
    })
    .finally(() => {
      refreshing = undefined
    })
  return refreshing
}
