import { createPrivateKey, hash, randomUUID, X509Certificate } from 'node:crypto'
import { open, readFile, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client, Schemas } from './client.js'
import { newKey } from './csr.js'
import { CsmError } from './errors.js'
import { withRenewalLock } from './lock.js'

const sha256 = (data: string | Buffer) => hash('sha256', data)

/**
 * One PEM file holds key and chain, so a reader never sees a key with the wrong certificate. Pass its content as both
 * `key` and `cert` to node:tls. `request` names the authority, the template and the names.
 */
export class CertificateFile {
  constructor(
    private readonly client: Client,
    readonly path: string,
    private readonly request: Schemas['IssueBody'],
    private readonly tenant = 'default',
  ) {}

  /**
   * Writes a new key and certificate if the file is missing, the request has changed, or the certificate is revoked or
   * due for renewal. Returns whether it did. After an error, the file is unchanged.
   * It waits up to 30 seconds for another program that is renewing the same file.
   */
  async ensure(): Promise<boolean> {
    // The request's hash is kept in the file, because a template may change the names that were requested.
    const header = `# CSM request ${sha256(JSON.stringify([this.tenant, this.request]))}\n`
    if (!(await this.#due(header))) return false

    return withRenewalLock(this.path, async () => {
      const due = await this.#due(header) // another program may have renewed the file meanwhile
      if (!due) return false
      await this.#replace(header, due.renews)
      return true
    })
  }

  /** Returns nothing if the file needs no new certificate. `renews` names its present one, if that is still valid. */
  async #due(header: string): Promise<{ renews?: string } | undefined> {
    const current = await this.#current(header)
    if (!current || ['revoked', 'expired'].includes(current.state)) return {}
    if (current.renewTime && Date.now() < Date.parse(current.renewTime)) return undefined
    return { renews: current.name }
  }

  /**
   * Calls `ensure` at once and then after each interval, until `signal` aborts. Calls `notify` without an argument after
   * it has replaced the file, and with the error after a failed attempt.
   */
  async keepFresh(intervalMs: number, notify: (error?: unknown) => void, signal?: AbortSignal): Promise<void> {
    while (!signal?.aborted) {
      await this.ensure().then((renewed) => renewed && notify(), notify)
      await sleep(Math.max(intervalMs, 1000), undefined, { signal }).catch(() => {}) // it rejects only on abort
    }
  }

  /** Returns the controller's record of the certificate in the file, or nothing if the file is of no use. */
  async #current(header: string): Promise<Schemas['Certificate'] | undefined> {
    const content = await readFile(this.path, 'utf8').catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return ''
      throw error
    })
    const leaf = content.startsWith(header) ? leafOf(content) : undefined
    if (!leaf) return undefined
    try {
      const { data } = await this.client.GET('/v1/tenants/{tenant}/certificates/{certificate}', {
        params: { path: { tenant: this.tenant, certificate: sha256(leaf.raw) }, query: { consistency: 'linearizable' } },
      })
      return data
    } catch (error) {
      if (error instanceof CsmError && error.notFound) return undefined
      throw error
    }
  }

  async #replace(header: string, renews?: string): Promise<void> {
    // Creating the file first keeps an unwritable folder from costing a certificate at each attempt.
    const temporary = join(dirname(this.path), `.csm-${randomUUID()}`)
    const file = await open(temporary, 'wx', 0o600)
    try {
      const { key, csr } = newKey()
      const { data } = await this.client.POST('/v1/tenants/{tenant}/certificates:issue', {
        params: { path: { tenant: this.tenant } },
        body: { ...this.request, csr, renews },
      })
      if (!data?.chain) throw new Error("the controller's response holds no certificate chain")
      await file.writeFile(header + key + data.chain)
      await file.sync()
      await file.close()
      await rename(temporary, this.path)
    } finally {
      await file.close()
      await rm(temporary, { force: true })
    }
  }
}

/** Returns the first certificate in a PEM text, if the text also holds its key. */
function leafOf(pem: string): X509Certificate | undefined {
  try {
    const leaf = new X509Certificate(pem)
    return leaf.checkPrivateKey(createPrivateKey(pem)) ? leaf : undefined
  } catch {
    return undefined
  }
}
