import type { components } from './schema.js'

/** A response with an error status. `reason` is a stable code, `detail` says what happened, and `remedy` what to do. */
export class CsmError extends Error {
  override readonly name = 'CsmError'
  readonly reason: string
  readonly detail: string
  readonly remedy?: string
  readonly requestId?: string

  constructor(
    readonly status: number,
    body: string,
  ) {
    super()
    let problem: Partial<components['schemas']['Problem']> = {}
    try {
      problem = JSON.parse(body) ?? {}
    } catch {
      // A proxy has answered, and detail quotes it.
    }
    this.reason = problem.reason ?? 'unexpected-response'
    this.detail = problem.detail ?? `the response is not a problem document: ${JSON.stringify(body.slice(0, 200))}`
    this.remedy = problem.remedy
    this.requestId = problem.requestId
    this.message = `${this.detail} (${status} ${this.reason})${this.remedy ? `: ${this.remedy}` : ''}`
  }

  /** Whether a controller said that the resource does not exist. An unknown path or a proxy's 404 does not count. */
  get notFound(): boolean {
    return this.status === 404 && !['no-such-path', 'unexpected-response'].includes(this.reason)
  }
}

/** The server's certificate does not match the pin or the CAs. */
export class UntrustedServerError extends Error {
  override readonly name = 'UntrustedServerError'
}
