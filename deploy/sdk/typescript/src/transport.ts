import { randomUUID } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { Agent, request as httpsRequest, type RequestOptions } from 'node:https'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ConnectionOptions, TLSSocket } from 'node:tls'
import { CsmError, UntrustedServerError } from './errors.js'

// These give a call 6 to 13 s, which outlasts the election of a leader.
const maxAttempts = 7
const firstDelayMs = 100
// A call does not wait for a quota that is reset tomorrow.
const maxRetryAfterMs = 30_000
// Covers the TLS handshake, so that a host that drops packets does not cost a whole attempt.
const connectTimeoutMs = 10_000

export interface TransportOptions {
  servers: URL[]
  trust: (server: URL, signal: AbortSignal) => Promise<ConnectionOptions>
  timeoutMs: number
  onWarning: (warning: string) => void
}

/** Moves to the next server when an attempt fails. All attempts carry one idempotency key, so a write happens once. */
export class Transport {
  #current = 0
  #agent?: Agent

  constructor(private readonly options: TransportOptions) {}

  /** Returns a request with a JSON body. */
  request(method: string, path: string, body?: object): Request {
    const headers = { 'content-type': 'application/json' }
    return new Request(new URL(path, this.options.servers[0]), { method, headers, body: JSON.stringify(body) })
  }

  /** Returns a successful response, or throws. */
  async send(request: Request, token?: string): Promise<Response> {
    const headers: Record<string, string> = { 'user-agent': 'csm-sdk-typescript' }
    if (request.method !== 'GET') headers['idempotency-key'] = randomUUID()
    if (token) headers.authorization = `Bearer ${token}`
    request.headers.forEach((value, name) => {
      headers[name] = value
    })
    const body = Buffer.from(await request.clone().arrayBuffer())
    for (let attempt = 1; ; attempt++) {
      const index = this.#current
      let retryAfterMs = 0
      try {
        const response = await this.#attempt(this.options.servers[index] as URL, request, headers, body)
        if (response.ok) return response
        retryAfterMs = 1000 * (Number(response.headers.get('retry-after')) || 0)
        throw new CsmError(response.status, await response.text())
      } catch (error) {
        if (attempt === maxAttempts || retryAfterMs > maxRetryAfterMs || !isTemporary(error)) throw error
      }
      this.#current = (index + 1) % this.options.servers.length
      const delayMs = firstDelayMs * 2 ** (attempt - 1) * (1 + Math.random())
      await sleep(Math.max(retryAfterMs, delayMs), undefined, { signal: request.signal })
    }
  }

  async #attempt(server: URL, request: Request, headers: Record<string, string>, body: Buffer): Promise<Response> {
    const signal = withTimeout(request.signal, this.options.timeoutMs)
    const agent = await this.#agentFor(server, signal)
    const { pathname, search } = new URL(request.url)
    const response = await exchange(server, { method: request.method, path: pathname + search, headers, agent, signal }, body)
    const content = await buffer(response)

    for (const warning of response.headersDistinct['csm-warning'] ?? []) this.options.onWarning(warning)
    return new Response(content.length > 0 ? new Uint8Array(content) : null, {
      status: response.statusCode,
      headers: Object.entries(response.headers).map(([name, value]): [string, string] => [name, String(value)]),
    })
  }

  async #agentFor(server: URL, signal: AbortSignal): Promise<Agent> {
    if (this.#agent) return this.#agent

    const trust = await this.options.trust(server, withTimeout(signal, connectTimeoutMs))
    this.#agent ??= new Agent({ ...trust, minVersion: 'TLSv1.3', keepAlive: true })
    return this.#agent
  }
}

function withTimeout(signal: AbortSignal, limitMs: number): AbortSignal {
  return AbortSignal.any([signal, AbortSignal.timeout(Math.ceil(limitMs))]) // it refuses fractions
}

/** Node's own fetch cannot be given CAs, so this uses node:https. */
function exchange(server: URL, options: RequestOptions, body: Buffer): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const request = httpsRequest(server, options, resolve)
    request.on('socket', (socket) => {
      if (request.reusedSocket || (socket as TLSSocket).authorized) return
      const timer = setTimeout(() => request.destroy(new Error(`no connection to ${server.host} in time`)), connectTimeoutMs)
      socket.once('secureConnect', () => clearTimeout(timer))
      socket.once('close', () => clearTimeout(timer))
    })
    request.on('error', (cause) => {
      const untrusted = (request.socket as TLSSocket | null)?.authorizationError
      reject(untrusted ? new UntrustedServerError(`the certificate of ${server.host} is not trusted: ${cause.message}`, { cause }) : cause)
    })
    request.end(body)
  })
}

function isTemporary(error: unknown): boolean {
  if (error instanceof CsmError) return [429, 502, 503, 504].includes(error.status)
  return !(error instanceof UntrustedServerError || error instanceof TypeError)
}
