import type { Schemas } from './operation'

type Document = Partial<Schemas['Problem']>

/** A failed request: the controller's problem document (RFC 9457), or status 0 if no response came. */
export class Problem extends Error {
  readonly status: number
  readonly reason: string
  /** Tells apart the situations of one reason. */
  readonly case?: string
  readonly remedy?: string
  /** What is wrong with the members of the request, by their names. */
  readonly fields: Record<string, string>
  /** The operation that carries the remedy out. */
  readonly command: { operation?: string; resource?: string }
  readonly requestId?: string
  /** The approval that the request waits for. */
  readonly approval?: string

  constructor(status: number, document: Document, headers?: Headers) {
    super(document.detail ?? `the controller answered with status ${status}`)
    this.status = status
    this.reason = document.reason ?? 'unknown'
    this.case = document.case
    this.remedy = document.remedy
    this.fields = fieldsOf(document)
    this.command = { operation: document.operation, resource: document.resource }
    this.requestId = document.requestId
    if (this.reason === 'approval-required') this.approval = headers?.get('CSM-Approval') ?? undefined
  }

  /** Whether the same request may succeed later. */
  get temporary(): boolean {
    return [0, 429, 502, 503, 504].includes(this.status)
  }
}

function fieldsOf({ field, detail = '', errors }: Document): Record<string, string> {
  if (field) return { [field]: detail }
  // A location is a path, such as body.dns[2].
  const entries = errors?.map(({ location = '', message = '' }) => [location.split(/[.[]/)[1], message])
  return Object.fromEntries(entries?.filter(([name]) => name) ?? [])
}

export async function problemOf(response: Response): Promise<Problem> {
  // A proxy in front of the controller answers with HTML.
  return new Problem(response.status, await response.json().catch(() => ({})), response.headers)
}

export function unreachable(): Problem {
  return new Problem(0, {
    reason: 'unreachable',
    detail: 'the controller does not answer',
    remedy: 'check your network, or open another controller; see docs/runbooks/all-controllers-lost.md',
  })
}
