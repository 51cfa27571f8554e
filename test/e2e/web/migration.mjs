// The cluster screen during a migration. test/e2e/securing has paused one in pass 2, on a real cluster of two with a
// plaintext client and a middlebox that keeps the links to n2 in plaintext.
import assert from 'node:assert/strict'
import { after } from 'node:test'
import { act, browser, button, checkAccessible, phone, scenario, see, submit, visit } from './browser.mjs'
import { admin, createUser, logIn, tenant } from './system.mjs'

after(() => browser.close())

const cluster = `/${tenant}/clusters/shop`
const page = await logIn(await createUser('ada', 'administrator', 'system'))
const pass = (title) => page.getByRole('list', { name: 'Passes' }).getByRole('listitem').filter({ hasText: title })
const node = (name) =>
  page
    .getByRole('table', { name: 'Nodes and their links' })
    .getByRole('row')
    .filter({ has: page.getByRole('link', { name, exact: true }) })

/** Waits for a text that appears only after restarts of Cassandra. */
const seeAfterRestarts = (scope, text) => scope.getByText(text).waitFor({ timeout: 600_000 })

async function check(page, name) {
  const folder = process.env.CSM_SCREENSHOTS
  if (folder) await page.screenshot({ path: `${folder}/migration-${name}.png`, fullPage: true })
  await checkAccessible(page)
}

scenario('the cluster screen resumes a pass and follows its restarts', async () => {
  await visit(page, cluster)
  await see(page, /^Paused$/)
  await see(pass('accept TLS'), 'Done')
  await act(page, 'Resume', { Reason: 'ready' }, 'Show the plan', 'Resume')
  await seeAfterRestarts(node('n2'), 'Restarting')
  await see(pass('encrypt links'), '1 of 2 nodes')
  await check(page, 'pass')
})

scenario('it names the links and clients that block the last pass', async () => {
  await seeAfterRestarts(pass('refuse plaintext'), 'Waits for its gate')
  await seeAfterRestarts(node('n2'), /^n1 \(/)
  await see(node('n1'), /^([1-9]) of \1 encrypted$/)
  await see(page, /would cut off \d+ plaintext client/)
  await see(page.getByRole('table', { name: 'Plaintext clients' }), '127.0.0.1')
  await see(page, /watching the clients for .*, until/i)
  await check(page, 'gate')
  await act(page, 'Shorten the watch', { 'Quiet period': '45m', Reason: 'no rare jobs' }, 'Show the plan', 'Shorten the watch')
  await see(page, /left once you have acted; a restart has taken/)
  await act(page, 'Pause', { Reason: 'lunch' }, 'Pause')
  await see(page, /paused: .*lunch/i)
})

scenario('a viewer sees the same on a phone, without the buttons', async () => {
  const viewer = await logIn(await createUser('vic', 'viewer', tenant), { ...phone, colorScheme: 'dark' })
  await visit(viewer, cluster)
  await see(viewer.getByRole('table', { name: 'Plaintext clients' }), '127.0.0.1')
  assert.equal(await button(viewer, 'Go back').count(), 0)
  await check(viewer, 'phone')
})

scenario('the migration goes back', async () => {
  await submit(page, 'Go back', { Reason: 'not today' })
  assert.ok((await admin(`${tenant}/clusters/shop/migrations`)).items[0].back)
})
