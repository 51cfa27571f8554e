// The screens of bundles and database access. test/e2e/database runs this against a real cluster, on which CSM may grant SELECT on shop.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after } from 'node:test'
import { act, browser, button, checkAccessible, confirm, field, fill, look, lookTwice, phone, scenario, see, submit, visit } from './browser.mjs'
import { admin, createUser, logIn, tenant } from './system.mjs'

after(() => browser.close())

const cluster = `/${tenant}/clusters/prod`
const markup = '<b>Zoë</b>'
const page = await logIn(await createUser('ada', 'administrator', 'system'))
const dev = await createUser('dev', 'developer', tenant)
await admin(`${tenant}/applications`, { id: 'billing', owners: ['user:dev'] })
const developer = await logIn(dev, { ...phone, colorScheme: 'dark' })

scenario('an administrator sees the statements before applying a file', async () => {
  await visit(page, `${cluster}/database`)
  const file = `roles:
  - {name: shop_reader, grants: [{keyspace: shop, permissions: [SELECT]}]}
  - {name: billing, member_of: [shop_reader]}
  - {name: "${markup}", login: true, member_of: [shop_reader], owner: "user:dev"}`
  const dialog = await act(page, 'Apply roles', { 'Roles file': file }, 'Show the plan')
  await see(dialog, `CREATE ROLE '${markup}'`)
  await checkAccessible(page)
  await button(dialog, 'Apply roles').click()
  await see(page.getByRole('row').filter({ hasText: markup }), 'Active')
  await checkAccessible(page)

  await act(page, 'Apply roles', {})
  assert.match(await field(dialog, 'Roles file').inputValue(), /name: billing/)
  await button(dialog, 'Show the plan').click()
  await see(dialog, 'No statements')
  await page.keyboard.press('Escape')
})

scenario('on a phone, a developer gets temporary access and ends it', async () => {
  await visit(developer, `/${tenant}/databases`)
  await developer.getByRole('link', { name: 'Temporary access' }).click()
  const fields = { 'Cassandra role': 'shop_reader', Reason: markup }
  const dialog = await act(developer, 'Request access', fields, 'Show the plan', 'Ask for approval')
  await dialog.getByRole('link', { name: 'Follow the approval' }).click()
  await see(developer, 'Waiting for a second person')

  await visit(page, new URL(developer.url()).pathname)
  await see(page, 'SELECT ON KEYSPACE')
  await act(page, 'Approve', {}, 'Show the plan', 'Approve')
  await act(developer, 'Complete the request', {}, 'Complete the request')
  await see(developer, 'Login role')
  await button(developer, 'Download').waitFor()
  await look(developer, 'temporary-access')
  await act(developer, 'End now', {}, 'End now')
  await see(developer, 'Proof of the end')
  await see(developer, /^Ended$/)
  await checkAccessible(developer)
})

scenario('an administrator and a developer are offered the names of the roles', async () => {
  const role = 'billing'
  for (const user of [page, developer]) {
    await visit(user, `${cluster}/accessRequests`)
    const dialog = await act(user, 'Request access', {})
    await field(dialog, 'Cassandra role').click()
    await user.getByRole('option', { name: role }).click()
    assert.equal(await field(dialog, 'Cassandra role').inputValue(), role)
    await button(dialog, 'Cancel').click()
  }
})

scenario('a request for a missing role offers to create it, and that role can be dropped', async () => {
  await visit(page, `${cluster}/accessRequests`)
  const dialog = await act(page, 'Request access', { 'Cassandra role': 'on_call', Reason: 'incident' }, 'Show the plan')
  await button(dialog, 'Grant access').waitFor()
  assert.doesNotMatch(await dialog.innerText(), /csm db grant/)
  await button(dialog, 'Grant access').click()

  const granting = page.getByRole('dialog', { name: 'Give a role access to a keyspace' })
  await fill(granting, { Role: 'on_call', Keyspace: 'shop', Permissions: 'SELECT' })
  await lookTwice(page, 'grant-access')
  await confirm(page, granting)
  await page.getByRole('link', { name: 'on_call' }).click()
  await button(page, 'Drop').waitFor()
  await lookTwice(page, 'role-drop')
  await submit(page, 'Drop')
  await see(page, /^Ended$/)
})

scenario('an owner revokes a role in a review, and the result is exported', async () => {
  await visit(page, `${cluster}/accessReviews`)
  await act(page, 'Start a review', { Name: 'web' }, 'Start a review')
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  await visit(page, `/${tenant}`)
  await page.getByRole('link', { name: 'Review: Access review prod/web' }).click()
  await see(page, 'SUPERUSER')

  await visit(developer, `${cluster}/accessReviews/web`)
  assert.equal(await button(developer, 'Revoke').count(), 1)
  await act(developer, 'Revoke', { Reason: 'unused' }, 'Show the plan', 'Revoke')
  await see(page, /^Revoked$/)
  await checkAccessible(developer)
  await checkAccessible(page)

  const saved = page.waitForEvent('download')
  await act(page, 'Export', {}, 'Export')
  assert.match(readFileSync(await (await saved).path(), 'utf8'), /revoke,user:dev,unused/)

  await page.getByLabel('Select this page').check()
  await submit(page, 'Keep all')
  await see(page, ' 0 undecided')
  await submit(page, 'Close the review')
  await see(page, /^Closed$/)
})

scenario('a developer creates, downloads, renews and revokes a bundle', async () => {
  await visit(developer, `/${tenant}/applications/billing`)
  await act(developer, 'Create a bundle', { Cluster: 'prod' }, 'Show the plan', 'Create')
  await see(developer, 'Waiting')
  await see(developer, /Cluster\(\["[\d.]+"\], port=\d+/)
  await checkAccessible(developer)
  const [download] = await Promise.all([developer.waitForEvent('download'), act(developer, 'Download', {}, 'Download')])
  assert.match(readFileSync(await download.path(), 'latin1'), /identity\.jks/)
  await act(developer, 'Renew', {}, 'Show the plan', 'Renew')
  const dialog = await act(developer, 'Make a link', {}, 'Show the plan', 'Make a link')
  await see(dialog, '/downloads/bundle?token=')
  await developer.keyboard.press('Escape')
  await visit(page, `/${tenant}/bundles`)
  await page.getByLabel('Select this page').check()
  await submit(page, 'Renew all')
  await see(page, '1 of 1 bundle done')
  await act(developer, 'Report a leak', {}, 'Show the plan', 'Replace the file')
  await see(developer, 'Reported as leaked')
  await act(developer, 'Revoke', {}, 'Show the plan', 'Revoke')
  await see(developer, 'Revoked')
  await checkAccessible(developer)
})

scenario('an administrator grants an application access, and adds to it', async () => {
  await admin(`${tenant}/applications`, { id: 'search' })
  await visit(page, `/${tenant}/applications/search`)
  await submit(page, 'Grant access', { Keyspace: 'shop', Table: 'orders', Permissions: 'SELECT' })
  await submit(page, 'Grant access', { Keyspace: 'shop', Permissions: 'SELECT' })

  const role = (await admin(`${tenant}/clusters/prod/databaseRoles`)).items.find(({ role }) => role === 'search')
  assert.equal(role.state, 'active')
  assert.equal(role.grants.length, 2)
})

scenario('an administrator connects an application in one form, and its owner sees what it may use', async () => {
  await visit(page, `/${tenant}/applications`)
  await submit(page, 'Connect an application', { Name: 'reports', Keyspaces: 'shop', Access: 'SELECT', Owners: 'dev' })
  await button(page, 'Download').waitFor()
  await see(page, /Cluster\(\["[\d.]+"\], port=\d+/)
  assert.equal(await page.getByText(/has no gateway/).count(), 0)

  await visit(page, `/${tenant}/authorities`)
  await page.getByRole('list', { name: 'Signed by root' }).getByRole('link', { name: 'reports' }).waitFor()
  await look(page, 'signing')

  await visit(page, `/${tenant}/applications`)
  await button(page, 'Connect an application').click()
  const dialog = page.getByRole('dialog')
  await dialog.getByLabel(/^Name/).fill('reports')
  await button(dialog, 'Get the file and the code').click()
  await see(dialog, /reports is already connected/)
  await button(dialog, 'Cancel').click()

  await visit(developer, `/${tenant}/applications/reports`)
  await see(developer.getByRole('region', { name: 'What it may use' }), 'shop: SELECT')
  await checkAccessible(developer)
})
