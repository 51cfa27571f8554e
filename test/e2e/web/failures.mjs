// The forms that appear only after something has gone wrong.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHmac, generateKeyPairSync, sign } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import net from 'node:net'
import { after } from 'node:test'
import tls from 'node:tls'
import { browser, button, field, look, openPage, scenario, see, submit, visit } from './browser.mjs'
import { addFactor, admin, allProved, createUser, eventually, harness, issue, logIn, tenant } from './system.mjs'

after(() => browser.close())
process.chdir(process.env.CSM_TEMP)

await allProved()
const ada = await createUser('ada', 'administrator', 'system')
const page = await logIn(ada)
await visit(page, `/${tenant}/scans`)
await submit(page, 'Allow a range', { Range: '127.0.0.1/32' })
const Reason = 'change 4711'
const row = (text) => page.getByRole('row').filter({ hasText: text })
const list = async (path) => (await admin(`${tenant}/${path}`)).items ?? []
const gone = (label) => button(page, label).waitFor({ state: 'detached' })

async function assess() {
  let job
  await eventually(async () => {
    job = await admin(`${tenant}/assessment:run`, {}).catch((error) => assert.match(error.message, /job-running/))
    return job
  })
  await eventually(async () => (await admin(job.name)).state === 'succeeded')
}

async function listen(server) {
  server.on('connection', (socket) => socket.on('error', () => {}).unref())
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return `${server.address().port}`
}

scenario('a user who is locked out and has lost her second factor gets in again', async () => {
  const password = 'a sentence nobody guesses 42'
  const user = await createUser('lea', 'viewer', tenant, { password })
  const before = await logIn(user)
  await visit(before, '/account')
  await addFactor(before)
  await before.context().close()
  const lea = await openPage()
  async function tryPassword(text) {
    await lea.goto('/login')
    await field(lea, 'User name').fill('lea')
    await field(lea, 'Password').fill(text)
    await Promise.all([lea.waitForResponse(/auth:login/), button(lea, 'Log in').click()])
  }
  await eventually(async () => {
    await tryPassword('wrong')
    return (await admin(user.name)).state === 'locked'
  })
  await visit(page, `/${user.name}`)
  await submit(page, 'Unlock')
  await submit(page, 'Reset MFA')
  await tryPassword(password)
  await see(lea, 'Live')
  await lea.context().close()
})

scenario('a finding leads to the form that solves it', async () => {
  await assess()
  await page.goto(`/${tenant}/findings`)
  await button(page, 'Secure the cluster').first().click()
  await see(page.getByRole('dialog'), /^Secure /)
})

scenario('a job that hangs is cancelled and retried', async () => {
  const silent = net.createServer()
  await admin(`${tenant}/scans`, { id: 'slow', targets: ['127.0.0.1'], ports: [await listen(silent)], timeout: '30s' })
  await page.goto(`/${tenant}/jobs`)
  await admin(`${tenant}/scans/slow:run`, {})
  await submit(row('slow'), 'Cancel the job')
  silent.close()
  await submit(row('slow'), 'Retry')
  await see(row('slow'), 'Succeeded')
})

scenario('a holder shows its failed hook, and is dismissed', async () => {
  await admin(`${tenant}/applications`, { id: 'mailer', dns: ['mailer.test'], selfRenewal: true })
  const request = 'req -new -newkey ec -pkeyopt ec_paramgen_curve:P-384 -sha384 -nodes -subj /CN=mailer -keyout own.key'
  const csr = execFileSync('openssl', request.split(' '), { stdio: 'pipe', encoding: 'utf8' })
  writeFileSync('own.pem', (await issue('mailer', { serverKey: undefined, csr, dns: ['mailer.test'] })).chain)
  const { CSM_ADDRESS, CSM_PIN, CSM_PROGRAMS } = process.env
  const refresh = `app refresh own.pem own.key --once --force --exec false --host web1 --server https://${CSM_ADDRESS} --ca-pin ${CSM_PIN}`
  const options = { stdio: 'pipe', env: { HOME: process.cwd() } }
  assert.throws(() => execFileSync(`${CSM_PROGRAMS}/csm`, refresh.split(' '), options), /the hook failed/)

  await visit(page, `/${tenant}/applications/mailer`)
  await see(row('web1:'), 'the hook failed')
  await look(page, 'holders')
  await submit(page, 'Dismiss')
  await see(page, 'No holder yet')
})

scenario('a retired host is forgotten, and its finding is closed', async () => {
  const request = 'req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=retired -keyout key -out cert'
  execFileSync('openssl', request.split(' '), { stdio: 'pipe' })
  const host = tls.createServer({ key: readFileSync('key'), cert: readFileSync('cert') })
  await admin(`${tenant}/scans`, { id: 'office', targets: ['127.0.0.1'], ports: [await listen(host)], timeout: '1s' })
  await page.goto(`/${tenant}/scans/office`)
  await submit(page, 'Run')
  await eventually(async () => (await list('jobs')).every(({ state }) => state === 'succeeded'))
  await assess()
  host.close()
  await submit(page, 'Run')
  await submit(page, 'Forget')
  await assess()
  const { name, rule } = (await list('findings')).find(({ missingSince }) => missingSince)
  await page.goto(`/${tenant}/findings?rule=${rule}`)
  await submit(page, 'Close', { Reason })
  assert.ok(!(await list('findings')).some((finding) => finding.name === name))
})

scenario('automatic remedies stop at a failure, and are resumed', async () => {
  const document = `title: Never met
rules:
  - {id: never, title: Never met, problem: It is not met, subject: certificate, severity: high, advice: Renew it.,
     when: 'certificate.in_use && certificate.cluster != ""', require: 'false', actions: [renew]}`
  await admin(`${tenant}/complianceProfiles/own:set`, { document })
  await assess()
  const { rule } = (await list('findings')).find(({ rule }) => rule.endsWith('never'))
  await page.goto(`/${tenant}/findings?rule=${rule}`)
  await submit(row('n00004'), 'Renew')
  await admin(`${tenant}/complianceSettings:set`, { enforced: [], automatic: ['renew'], budget: 1 })
  await eventually(() => assess().then(() => button(page, 'Resume automatic remedies').count()))
  await look(page, 'remedies')
  await submit(page, 'Resume automatic remedies')
  await gone('Resume automatic remedies')
})

scenario('the events of a dead channel are skipped, and all alerts are silenced', async () => {
  const port = await listen(net.createServer((socket) => socket.destroy()))
  await page.goto(`/${tenant}/channels`)
  await submit(page, 'Edit destinations', { Destinations: `127.0.0.1:${port}` })
  await submit(page, 'Add a channel', {
    Name: 'dead',
    Type: 'webhook',
    URL: `http://127.0.0.1:${port}/`,
    Signing: 'a'.repeat(32),
  })
  for (const id of ['prod', 'staging']) await admin(`${tenant}/clusters/${id}:freeze`, { reason: Reason })
  await issue('soon', { validity: '24h' })
  await submit(page, 'Skip', { Reason })
  await eventually(async () => (await admin('system/alerts')).items?.length) // about the missing backup
  const alerts = page.getByRole('region', { name: /^Open alerts/ })
  await alerts.getByLabel('Select this page').first().check()
  await submit(alerts, 'Silence all', { Reason })
  await see(page, /Silence all: (\d+) of \1 /)
  await see(alerts, 'Silenced by')
  await look(page, 'alerts')
})

/** Registers an account by RFC 8555, 7.3.4, and returns the status. A real client would need api_tls. */
async function register(directory, kid, hmacKey) {
  const { newNonce, newAccount: url } = await page.evaluate(async (path) => (await fetch(path)).json(), directory)
  const nonce = await page.evaluate(async (url) => (await fetch(url)).headers.get('Replay-Nonce'), newNonce)
  function jws(header, payload, signer) {
    const parts = [{ ...header, url }, payload].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    return { protected: parts[0], payload: parts[1], signature: signer(parts.join('.')).toString('base64url') }
  }
  const { publicKey, privateKey: key } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const jwk = publicKey.export({ format: 'jwk' })
  const mac = (text) => createHmac('sha256', Buffer.from(hmacKey, 'base64url')).update(text).digest()
  const account = { contact: ['mailto:ops@example.com'], externalAccountBinding: jws({ alg: 'HS256', kid }, jwk, mac) }
  const body = jws({ alg: 'ES256', jwk, nonce }, account, (text) =>
    sign('sha256', text, { key, dsaEncoding: 'ieee-p1363' }),
  )
  const request = { method: 'POST', headers: { 'Content-Type': 'application/jose+json' }, body: JSON.stringify(body) }
  return page.evaluate(async (args) => (await fetch(...args)).status, [url, request])
}

scenario('an ACME account is deleted', async () => {
  const { name, path } = await admin(`${tenant}/acmeDirectories`, {
    id: 'web',
    authority: 'root',
    domains: ['*.example.com'],
  })
  const { keyId, hmacKey } = await admin(`${name}/acmeKeys`, {})
  assert.equal(await register(path, keyId, hmacKey), 201)
  await page.goto(`/${name}`)
  await submit(row('ops@example.com'), 'Delete')
  await row('ops@example.com').waitFor({ state: 'detached' })
})

scenario('a restored system waits for the administrator, who resumes it', async () => {
  await page.context().close()
  await admin('system/backups', {})
  const newest = async () => (await admin('system/backups')).items?.[0]
  await eventually(async () => (await newest())?.state === 'ready')
  const { location } = await newest()
  for (const step of ['stop', `restore?from=${location}`, 'start']) await harness(step, {})
  const restored = await logIn(ada)
  await restored.getByRole('link', { name: 'Review: Restored system' }).click()
  await button(restored, 'Resume').waitFor()
  await look(restored, 'restored')
  await submit(restored, 'Resume')
  await button(restored, 'Resume').waitFor({ state: 'detached' })
})
