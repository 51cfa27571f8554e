// Prepares the system as an administrator, through the harness in test/harness/browser.
import { execSync } from 'node:child_process'
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { act, button, field, openPage, settled } from './browser.mjs'

export const tenant = 'tenants/default'

export async function harness(path, body) {
  const request = body && { method: 'POST', body: JSON.stringify(body) }
  const response = await fetch(`${process.env.CSM_HARNESS}/${path}`, request)
  const text = await response.text()
  if (!response.ok) throw new Error(`${path}: ${text}`)
  return text && JSON.parse(text)
}

/** Reads a resource, or posts a body to it. */
export const admin = (name, body) => harness(`v1/${name}`, body)

export async function eventually(check) {
  for (const deadline = Date.now() + 120_000; !(await check()); await sleep(200)) {
    if (Date.now() > deadline) throw new Error(`never true: ${check}`)
  }
}

export function allProved() {
  return eventually(async () => {
    const { items } = await admin(`${tenant}/clusters/-/nodes`)
    return items.every(({ stores, claim }) => !claim && stores?.[0]?.state === 'proven')
  })
}

export async function createUser(username, role, scope, details = {}) {
  const user = await admin('system/users', { username, ...details })
  await admin(`${scope}/roleBindings`, { role, subject: user.subject })
  return user
}

/** Opens a page in which the user has logged in with a one-time link. */
export async function logIn(user, options) {
  const { token } = await admin(`${user.name}:createLoginLink`, {})
  const page = await openPage(options)
  await page.goto(`/login#link=${token}`)
  await page.waitForURL(/\/tenants\//)
  await settled(page)
  return page
}

export function issue(subject, details = {}) {
  const request = { authority: 'root', serverKey: 'P-384', template: 'application', subject, ...details }
  return admin(`${tenant}/certificates:issue`, request)
}

/** Makes a company's root "top" and its intermediate "middle". sign answers the request in a file with a CA's certificate. */
export function createCompanyCAs() {
  const cwd = process.env.CSM_TEMP
  const asCA = '-addext basicConstraints=critical,CA:TRUE -addext keyUsage=critical,keyCertSign,cRLSign'
  const openssl = (words) => execSync(`openssl req -x509 -days 1000 ${asCA} ${words}`, { cwd, stdio: 'pipe' })
  const newKey = (name) =>
    `-newkey ec -pkeyopt ec_paramgen_curve:P-384 -noenc -subj /CN=${name} -keyout ${name}.key -out ${name}.pem`
  openssl(newKey('top'))
  openssl(`${newKey('middle')} -CA top.pem -CAkey top.key`)
  return {
    chain: Buffer.concat(['middle', 'top'].map((name) => readFileSync(`${cwd}/${name}.pem`))),
    sign: (request) => openssl(`-in ${request} -CA middle.pem -CAkey middle.key`),
  }
}

/** The code of RFC 6238 for a base32 secret, a number of 30 s steps from now. */
export function totp(secret, steps = 0) {
  const bits = [...secret.replace(/[\s=]/g, '')].map((c) =>
    'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(c).toString(2).padStart(5, '0'),
  )
  const key = Buffer.from(
    bits
      .join('')
      .match(/.{8}/g)
      .map((byte) => Number.parseInt(byte, 2)),
  )
  const counter = Buffer.alloc(8)
  counter.writeBigUInt64BE(BigInt(Math.floor(Date.now() / 30_000) + steps))
  const mac = createHmac('sha1', key).update(counter).digest()
  return String((mac.readUInt32BE(mac[19] & 15) & 0x7fffffff) % 1e6).padStart(6, '0')
}

export async function addFactor(page) {
  const dialog = await act(page, 'Add a second factor', {}, 'Authenticator app')
  await field(dialog, 'Code').fill(totp(await dialog.locator('pre').textContent()))
  await button(dialog, 'Confirm').click()
  await button(dialog, 'I have saved them').click()
}

/** Creates one resource of each kind, with the given text wherever users may type text. Returns every screen's path. */
export async function populate(text) {
  const user = await createUser('erin', 'developer', tenant, { displayName: text })
  await admin('tenants', { id: 'payments', displayName: text })
  await admin('system/groups/dbas:update', { add: [user.subject] })
  await admin(`${tenant}/applications`, {
    id: 'billing',
    description: text,
    owners: [user.subject],
    dns: ['billing.example.com'],
  })
  const { uris } = await admin(`${tenant}/applications/billing`)
  const certificate = await issue('billing', { dns: ['billing.example.com'], uris })
  for (const [after, max] of ['90d', '45d'].entries()) {
    const template = `description: ${JSON.stringify(text)}\nbase: application\nvalidity:\n  default: 14d\n  max: ${max}\n`
    await admin(`${tenant}/templates/short-lived/versions`, { text: template, after })
  }
  await admin(`${tenant}/approvalRules:set`, { templates: ['short-lived'] })
  await issue('billing', { template: 'short-lived' }).catch(() => {}) // it waits for approval
  const approval = (await admin(`${tenant}/approvals`)).items[0]
  await admin(`${tenant}/acmeDirectories`, { id: 'web', authority: 'root', domains: ['*.apps.example.com'] })
  await admin(`${tenant}/acmeDirectories/web/acmeKeys`, { application: 'billing' })
  const rule = { issuer: 'https://ci.invalid', audience: 'csm', claims: { sub: [text] } }
  await admin(`${tenant}/trustRules`, { id: 'deploy', role: 'viewer', ...rule })
  await allProved() // the nodes report the data centre
  await admin(`${tenant}/clusters/prod/gateways`, { id: 'main', host: 'cql.example.com', datacenter: 'dc1' })
  await admin('system/backups', {})
  const inTenant = [
    'setup',
    'clusters',
    'clusters/prod',
    'clusters/prod/nodes',
    'clusters/prod/pushTargets',
    'clusters/prod/readiness',
    'clusters/prod/gateways/main',
    'applications',
    'applications/billing',
    'bundles',
    'certificates',
    'authorities',
    'authorities/root',
    'rules',
    'templates/short-lived',
    'approvals',
    'databases',
    'clusters/prod/access',
    'clusters/prod/database',
    'clusters/prod/accessRequests',
    'clusters/prod/accessReviews',
    'roles',
    'auditEntries',
    'jobs',
    'certificates?scope=inventory',
    'certificates?scope=inventory&calendar=shown',
    'scans',
    'acmeDirectories',
    'acmeDirectories/web',
    'trustRules',
    'serviceLevels',
    'reports',
    'dailyFigures',
    'forecasts',
    'assessment',
    'findings',
    'channels',
  ]
  const [node] = (await admin(`${tenant}/clusters/prod/nodes`)).items
  const names = inTenant.map((path) => (path.endsWith('/nodes') ? node.name : `${tenant}/${path}`))
  return [
    tenant,
    ...names,
    certificate.name,
    approval.name,
    'tenants',
    `${tenant}/residency`,
    'system/backups',
    'system/expiries',
    'system/users',
    user.name,
    'account',
    'manual/guides/web',
  ].map((name) => `/${name}`)
}

/** Starts a receiver of webhooks on loopback, which accepts everything. */
export async function startReceiver() {
  const requests = []
  const server = createServer((request, response) => {
    requests.push(request.url)
    request.resume().on('end', () => response.setHeader('Connection', 'close').end())
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  const { port } = server.address()
  return { port, url: `http://127.0.0.1:${port}/`, requests }
}
