// The life of three real nodes without TLS. The operator uses only the keyboard.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { openSync, readFileSync } from 'node:fs'
import { button, field, lookTwice, saved, scenario, see, submit, visit, wide } from './browser.mjs'
import { query } from './cql.mjs'
import { actByKeys, checkFocusKept, confirmByKeys, press, submitByKeys, tabTo, type } from './keyboard.mjs'
import * as ring from './ring.mjs'
import { admin, createCompanyCAs, createUser, eventually, logIn, tenant } from './system.mjs'

const { cluster, nodes, restarts, spare } = ring
const page = await logIn(await createUser('zoe', 'administrator', 'system', { displayName: 'Zoë Müller' }), { viewport: wide })
const Reason = 'Änderung 4711'
const verdict = page.getByRole('region', { name: 'Verdict' })
const history = page.getByRole('table', { name: 'Recent changes' })
const seeLater = (scope, text) => scope.getByText(text).filter({ visible: true }).first().waitFor(restarts)

// Without a listener from the start, Playwright may miss a chooser that a key opens.
page.on('filechooser', () => {})

async function chooseFile(input, path) {
  await tabTo(input)
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), page.keyboard.press('Space')])
  await chooser.setFiles(path)
  await page.getByRole('dialog').locator('form:valid').waitFor()
}

/** Records each title that the verdict shows from now on. */
async function recordVerdicts() {
  await verdict.evaluate((element) => {
    window.verdicts = new Set()
    const record = () => window.verdicts.add(element.querySelector('h2').textContent)
    new MutationObserver(record).observe(element, { subtree: true, childList: true, characterData: true })
  })
  return () => page.evaluate(() => [...window.verdicts])
}

let passwords

scenario('securing starts, pauses, and goes back to plaintext', async () => {
  const replication = "{'class': 'NetworkTopologyStrategy', 'dc1': 3}"
  await query({ host: nodes[0].Address }, `CREATE KEYSPACE shelf WITH replication = ${replication}`)
  await ring.addCluster(page)
  await eventually(async () => !(await admin(`${cluster}/migrations:planSecure`, {})).blockers?.length)
  await see(verdict, 'Open to anyone')
  await lookTwice(page, 'ring-open')

  await submitByKeys(page, 'Secure', { Watch: '0s', Reason }, 'Show the plan', 'Start')
  await seeLater(page.getByRole('list', { name: 'Passes' }), '1 of 3 nodes')
  await submitByKeys(page, 'Pause', { Reason }, 'Pause')
  await see(page, /^Paused$/)
  await see(verdict, /anyone who can reach it.* Securing is paused/)
  assert.doesNotMatch(await page.getByRole('main').innerText(), /csm migration/)
  await lookTwice(page, 'ring-paused')

  await submitByKeys(page, 'Go back', { Reason }, 'Show the plan', 'Go back')
  await lookTwice(page, 'ring-going-back')
  await seeLater(history, 'Securing')
  await see(verdict, 'Open to anyone')
  await lookTwice(page, 'ring-back')
  for (const { Address } of nodes) await query({ host: Address }, 'SELECT key FROM system.local')
})

scenario('the cluster is secured, and no card offers to secure it meanwhile', async () => {
  await visit(page, `/${cluster}`)
  await submitByKeys(page, 'Secure', { Watch: '0s', Reason }, 'Show the plan', 'Start')
  await button(page, 'Pause').waitFor()
  const verdicts = await recordVerdicts()
  await button(page, 'Set the passwords').waitFor(restarts)
  assert.equal(await page.getByRole('button', { name: /^Secure/ }).count(), 0)
  await lookTwice(page, 'ring-securing')

  const dialog = await actByKeys(page, 'Set the passwords', { 'Roles for': 'orders' }, 'Show the plan')
  passwords = await saved(page, () => press(button(dialog, 'Save the file')))
  await chooseFile(field(dialog, 'The saved file'), passwords)
  await confirmByKeys(dialog, 'Send to the cluster')
  await dialog.waitFor({ state: 'detached' })

  await button(page, 'Confirm the passwords').waitFor(restarts)
  await actByKeys(page, 'Confirm the passwords', {})
  await chooseFile(field(dialog, 'File'), passwords)
  await confirmByKeys(dialog, 'Show the plan')
  await confirmByKeys(dialog, 'Send to the cluster')
  await seeLater(verdict, /^Secured$/)
  await checkFocusKept(page)
  await lookTwice(page, 'ring-secured')

  const expected = ['Being secured', 'Waits for a person', 'Unknown', 'Secured']
  assert.deepEqual((await verdicts()).filter((title) => !expected.includes(title)), [])
  for (const { Address } of nodes) await assert.rejects(query({ host: Address }, 'SELECT key FROM system.local'))
  await ring.checkNeighboursUntouched()
})

const rotate = () =>
  submitByKeys(page, 'Rotate the CA', { 'New authority': 'corp', 'Pause between': '5s', Reason }, 'Show the plan', 'Start the rotation')

scenario('a rotation to the third CA of a hierarchy pauses, resumes and rolls back', async () => {
  const company = createCompanyCAs()
  await visit(page, `/${tenant}/authorities`)
  const request = await saved(page, () => submit(page, 'Make a request', { Name: 'corp' }))
  await submit(page, 'Install the answer', { Certificates: Buffer.concat([company.sign(request), company.chain]) })
  const before = await ring.servedIssuers()

  await visit(page, `/${cluster}`)
  await rotate()
  await submitByKeys(page, 'Pause', { Reason }, 'Pause')
  await see(page, /^Paused$/)
  await see(page, '3 nodes, signed by root')
  await lookTwice(page, 'ring-rotation-paused')
  assert.deepEqual(await ring.servedIssuers(), before)

  await press(page.locator(`main a[href="/${cluster}/nodes/n2"]`).first())
  await see(page, 'part of a rotation, which is paused')
  assert.doesNotMatch(await page.getByRole('main').innerText(), /csm rollout/)
  await lookTwice(page, 'ring-node-in-rotation')
  await press(page.getByRole('link', { name: 'Follow it on the cluster’s page' }))

  await submitByKeys(page, 'Resume', { Reason }, 'Show the plan', 'Resume')
  await button(page, 'Retire the old CA').waitFor(restarts)
  await see(page, '3 nodes, signed by corp')
  await lookTwice(page, 'ring-rotation-reissued')
  for (const issuer of await ring.servedIssuers()) assert.match(issuer, /corp/)

  await submitByKeys(page, 'Roll back', { Reason }, 'Show the plan', 'Roll back')
  await lookTwice(page, 'ring-rotation-back')
  await seeLater(history.getByRole('row').filter({ hasText: 'CA rotation' }), 'Rolled back')
  await see(page, '3 nodes, signed by root')
  assert.deepEqual(await ring.servedIssuers(), before)
})

scenario('a lost node is replaced by another host', async () => {
  const lost = nodes[2]
  ring.stopAgent(lost)
  process.kill(Number(execFileSync('pgrep', ['-f', '--', lost.JVM.at(-1)])), 'SIGKILL')
  await visit(page, `/${cluster}`)
  await verdict.getByText(/^Secured$/).waitFor({ state: 'detached', ...restarts })
  await lookTwice(page, 'ring-node-lost')

  await press(page.locator(`main a[href="/${cluster}/nodes/n3"]`).first())
  const dialog = await actByKeys(page, 'Replace', {})
  await tabTo(field(dialog, 'Addresses'))
  await page.keyboard.type(`${spare.Address} 127.0.0.1 `)
  await type(field(dialog, 'The agent may'), 'Manage certificates, edit')
  await type(field(dialog, 'Reason'), Reason)
  await confirmByKeys(dialog, 'Show the plan')
  await confirmByKeys(dialog, 'Replace')
  ring.paste(await dialog.locator('pre').textContent(), spare)
  await see(dialog, /^Joined$/)
  await lookTwice(page, 'ring-replace')
  await press(button(dialog, 'Done'))

  await eventually(() => readFileSync(`${spare.Dir}/agent.log`, 'utf8').includes('next: start Cassandra'))
  await lookTwice(page, 'ring-replaced-waits')
  const log = openSync(spare.Log, 'a')
  spawn(ring.startSpare[0], ring.startSpare.slice(1), { stdio: ['ignore', log, log], detached: true }).unref()
  await visit(page, `/${cluster}`)
  await page.getByRole('img', { name: '3 of 3 nodes proved' }).waitFor(restarts)
  await seeLater(verdict, /^Secured$/)
  await lookTwice(page, 'ring-replaced')
})
