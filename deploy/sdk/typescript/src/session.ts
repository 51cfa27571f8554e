import { CsmError } from './errors.js'
import type { components } from './schema.js'
import type { Transport } from './transport.js'

type LoginResult = components['schemas']['LoginResult']

const isUnauthenticated = (error: unknown) => error instanceof CsmError && error.status === 401

/** Adds an access token to each request. It refreshes the session, or logs in again if the session has ended. */
export class Session {
  readonly #login: components['schemas']['LoginRequest']
  #access?: string
  #refresh?: string
  #refreshAt = 0
  // Concurrent calls share one refresh, because a second use of a refresh token ends the session.
  #renewing?: Promise<void>

  constructor(
    private readonly transport: Transport,
    username: string,
    password: string,
  ) {
    this.#login = { username, password }
  }

  async send(request: Request): Promise<Response> {
    const token = await this.#token()
    try {
      return await this.transport.send(request, token)
    } catch (error) {
      if (!isUnauthenticated(error)) throw error
      return this.transport.send(request, await this.#token(token))
    }
  }

  async #token(refused?: string): Promise<string | undefined> {
    if (this.#access === refused || Date.now() >= this.#refreshAt) {
      this.#renewing ??= this.#renew().finally(() => {
        this.#renewing = undefined
      })
      await this.#renewing
    }
    return this.#access
  }

  async #renew(): Promise<void> {
    const refreshToken = this.#refresh
    this.#refresh = undefined // a failed attempt may have used it
    let result: LoginResult | undefined
    try {
      if (refreshToken) result = await this.#post('/v1/auth:refresh', { refreshToken })
    } catch (error) {
      if (!isUnauthenticated(error)) throw error
    }
    result ??= await this.#post('/v1/auth:login', this.#login)
    if (result.state !== 'loggedIn' || result.required) {
      throw new Error(`the login needs another step (${result.required ?? result.state}); use an API key`)
    }
    this.#access = result.accessToken
    this.#refresh = result.refreshToken
    this.#refreshAt = Date.now() + ((result.expiresIn ?? 0) * 1000 * 3) / 4
  }

  async #post(path: string, body: object): Promise<LoginResult> {
    return (await this.transport.send(this.transport.request('POST', path, body))).json() as Promise<LoginResult>
  }
}
