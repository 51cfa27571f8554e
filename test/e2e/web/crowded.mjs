// The search, tables and forms on a system with 140 users and 300 certificates.
import assert from 'node:assert/strict'
import { after } from 'node:test'
import {
  act,
  browser,
  button,
  checkAccessible,
  confirm,
  desktop,
  field,
  look,
  openPage,
  phone,
  scenario,
  see,
  submit,
  visit,
} from './browser.mjs'
import { admin, allProved, createUser, issue, logIn, tenant } from './system.mjs'

after(() => browser.close())

const applications = 'orders search cart ledger mail stock fraud feed chat maps'.split(' ')
for (const id of applications) await admin(`${tenant}/applications`, { id, dns: [`*.${id}.example.com`] })
for (let i = 1; i < 140; i++) await createUser(`user${i}`, 'developer', tenant)
for (let i = 0; i < 300; i++) {
  const host = `h${i}.${applications[i % 10]}.example.com`
  await issue(host, { dns: [host] })
}
await admin(`${tenant}/authorities`, { id: 'next' })
await admin(`${tenant}/authorities/next/issuers`, { region: 'eu-west' })
await allProved()

const password = 'a sentence nobody guesses 42'
const ada = await createUser('ada', 'administrator', 'system', { password })
const page = await logIn(ada)
const dialog = page.getByRole('dialog')
const closed = () => dialog.waitFor({ state: 'detached' })

scenario('ten entries lead to tabs, and Ctrl-K finds each kind of thing', async () => {
  const menu = page.getByRole('navigation', { name: 'Main' })
  assert.equal(
    await menu
      .getByRole('link')
      .filter({ hasNotText: /Manual|REST/ })
      .count(),
    10,
  )
  await menu.getByRole('link', { name: 'System' }).click()
  await page.getByRole('link', { name: 'Backups', exact: true }).click()
  await page.waitForURL('/system/backups')
  const wanted = {
    staging: /staging$/,
    'prod/n': /nodes/,
    user99: /user99$/,
    'h17.feed': /certificates\//,
    scans: /scans$/,
  }
  for (const [text, address] of Object.entries(wanted)) {
    await page.keyboard.press('Control+K')
    await dialog.getByRole('combobox').fill(text)
    await dialog.locator('[aria-busy=false]').waitFor()
    if (text === 'staging') await checkAccessible(page)
    await page.keyboard.press('Enter')
    await page.waitForURL(address)
  }
})

scenario('a screen that arrives late leaves the keyboard in the search', async () => {
  await page.goto(`/${tenant}/jobs`)
  const held = new Promise((resolve) => page.route('**/assets/BackupsScreen-*.js', resolve, { times: 1 }))
  await page.getByRole('link', { name: 'Backups', exact: true }).click()
  await page.keyboard.press('Control+K')
  await dialog.getByRole('combobox').fill('staging')
  await dialog.locator('[aria-busy=false]').waitFor()

  await (await held).continue()
  await page.locator('h1', { hasText: 'Backups' }).waitFor()
  await page.keyboard.press('Enter')
  await page.waitForURL(/staging$/)
})

scenario('totals, order and selection cover rows beyond the first page', async () => {
  await page.goto('/system/users')
  const users = page.locator('section').first()
  await see(users, '1–25 of 140')
  await button(users, 'User').dblclick()
  await see(users.getByRole('row').nth(1), 'user139')
  await users.getByRole('searchbox').fill('user9')
  await users.getByLabel('Select this page').check()
  await checkAccessible(page)
  await act(page, 'Disable all', {}, 'Show the plan', 'Disable all')
  await see(page, '11 of 11 users done')
  assert.equal((await admin('system/users/user99')).state, 'disabled')

  await page.goto(`/${tenant}/certificates?state=active&q=maps.example`)
  await see(page, '1–25 of at least 25')
  await page.getByLabel('Select this page').check()
  await button(page, 'Select all 30').click()
  await act(page, 'Revoke all', {}, 'Show the plan', 'Revoke all')
  await see(page, '30 of 30 certificates done')
  await see(page, 'No certificate matches')
})

scenario('a draft survives Escape and a new login, and does not undo a newer change', async () => {
  const name = `${tenant}/applications/billing`
  await admin(`${tenant}/applications`, { id: 'billing', owners: ['user:user1', 'user:user2'] })
  await page.goto(`/${name}`)
  await button(page, 'Edit').click()
  await field(dialog, 'Owners').pressSequentially('er77')
  await checkAccessible(page)
  await page.getByRole('option', { name: 'user77' }).click()
  await field(dialog, 'Description').press('Escape')
  await closed()
  await admin(`${name}:update`, { owners: ['user:user1'] })
  await admin(`${ada.name}:logout`, {})
  await page.reload()
  await field(page, 'User name').fill('ada')
  await field(page, 'Password').fill(password)
  await button(page, 'Log in').click()
  await button(page, 'Edit').click()
  await see(dialog, '- user2')
  assert.ok(await button(dialog, 'Save').isDisabled())
  await checkAccessible(page)
  await button(dialog, 'Keep my changes').click()
  await button(dialog, 'Save').click()
  await closed()
  assert.deepEqual((await admin(name)).owners, ['user:user1', 'user:user77'])
})

scenario('the examples of a template and a policy pass their test, and can be saved', async () => {
  await page.goto(`/${tenant}/rules`)
  for (const kind of ['template', 'policy']) {
    await act(page, `New ${kind}`, { Name: 'first', Reason: 'trial' }, 'Test')
    await see(dialog, /none would be refused|The text is valid/)
    await button(dialog, 'Show the plan').click()
    await button(dialog, 'Save').click()
    await closed()
  }
})

scenario('a request starts with the authority of the clusters', async () => {
  await page.goto(`/${tenant}/applications/orders`)
  await button(page, 'Request a certificate').click()
  await dialog.locator('option:checked', { hasText: 'root (used by prod, staging)' }).waitFor({ state: 'attached' })
})

scenario('an invited user chooses a password', async () => {
  await page.goto('/system/users')
  await act(page, 'Add a user', { 'User name': 'ines' }, 'Add a user')
  await act(page, 'Create a login link', {})
  await dialog.locator('[type=submit]').click()
  const ines = await openPage()
  await ines.goto(await dialog.locator('pre').textContent())
  await field(ines, 'New password').fill(password)
  await field(ines, 'Repeat').fill(password)
  await button(ines, 'Set the password').click()
  await button(ines, 'ines').waitFor()
  assert.ok((await admin('system/users/ines')).hasPassword)
  await ines.context().close()
})

scenario('a rotation waits on the overview, and its clients are excepted by application', async () => {
  const fits = async () => assert.ok((await dialog.evaluate((box) => box.scrollHeight)) < 2 * desktop.viewport.height)
  async function confirmByName(label) {
    await dialog.getByLabel('Type “staging” to confirm').fill('staging')
    await fits()
    await button(dialog, label).click()
    await closed()
  }
  await page.goto(`/${tenant}/clusters/staging`)
  await act(
    page,
    'Rotate the CA',
    { 'New authority': 'next', 'Pause between': '1s', Reason: 'new root' },
    'Show the plan',
  )
  await confirmByName('Start the rotation')
  await visit(page, `/${tenant}`)
  await page.getByRole('link', { name: 'Clusters 1 waiting' }).waitFor()
  await page.getByRole('link', { name: 'Continue: Rotation of staging' }).click()
  await see(page, /The rotation waits for \d+ clients/)
  await admin(`${tenant}:freeze`, { reason: 'incident' })
  await see(page, 'csm tenant unfreeze default')
  await submit(page, 'Unfreeze the tenant', { Reason: 'over' })
  await visit(page, `/${tenant}/clusters/staging`)
  await act(page, 'Retire the old CA', { Reason: 'all moved' })
  await see(dialog, 'orders · 30 clients')
  for (const group of await dialog.getByLabel(/^All /).all()) await group.check()
  await fits()
  await checkAccessible(page)
  await button(dialog, 'Show the plan').click()
  await confirmByName('Retire the old CA')
  await see(page.getByRole('table', { name: 'Recent changes' }), 'Done')
})

scenario('roles are revoked and requests denied in bulk', async () => {
  await page.goto(`/${tenant}/roles`)
  const bindings = page.getByRole('region', { name: 'Who has which role' })
  await bindings.getByRole('searchbox').fill('user8')
  await bindings.getByLabel('Select this page').check()
  await submit(page, 'Revoke all')
  await see(page, '11 of 11 roles done')

  await admin(`${tenant}/approvalRules:set`, { templates: ['application'] })
  for (const name of ['a', 'b']) await assert.rejects(issue(name), /approv/)
  await page.goto(`/${tenant}/approvals?state=pending`)
  await page.getByLabel('Select this page').check()
  await submit(page, 'Deny all', { Reason: 'unknown' })
  await see(page, 'No request is in this state')
})

scenario('the report builder keeps its draft, and shows a change that it would replace', async () => {
  await page.goto(`/${tenant}/reports`)
  await field(page, 'Chart').selectOption('line')
  await submit(page, 'Save', { Name: 'keys' })
  await admin(`${tenant}/reports/keys:set`, { source: 'certificates', title: 'Of a colleague' })
  await page.reload()
  assert.equal(await field(page, 'Chart').inputValue(), 'line')
  await act(page, 'Save', {}, 'Show the plan')
  await see(dialog, 'that you have not opened')
  await see(dialog, 'Of a colleague')
  await admin(`${tenant}/reports/keys:set`, { source: 'certificates', title: 'Even newer' })
  await button(dialog, 'Save').click()
  await see(dialog.getByRole('alert'), /changed/)
  await button(dialog, 'Show the plan').click()
  await see(dialog, 'Even newer')
  await button(dialog, 'Save').click()
  await closed()
  assert.equal((await admin(`${tenant}/reports/keys`)).definition.chart, 'line')
})

scenario('a silence of the system offers the controllers', async () => {
  await page.goto(`/${tenant}/channels`)
  const silences = page.getByRole('region', { name: 'Silences of the system' })
  await button(silences, 'Add a silence').click()
  for (const name of ['Name', 'Reason']) await field(dialog, name).fill('repair')
  await field(dialog, 'Resource').click()
  await page.getByRole('option', { name: 'system/controllers/' }).click()
  await confirm(page)
  assert.match((await admin('system/silences')).items[0].resource, /^system\/controllers\//)
})

scenario('a node on Windows gets its join command in one line', async () => {
  await page.goto(`/${tenant}/clusters/staging`)
  await act(page, 'Add nodes', { Nodes: 'w1 127.0.0.9', 'The agent may': 'restart' }, 'Show the commands')
  await dialog.getByText('Windows', { exact: true }).click()
  assert.match(
    await dialog.locator('pre').textContent(),
    /^csm-agent join [^'\n]* --node w1 --mode manage --token \S{20,}\n$/,
  )
  await checkAccessible(page)
})

scenario('an audit event is named in words, which filter by its code', async () => {
  await admin('tenants', { id: 'payments' })
  await page.goto(`/${tenant}/auditEntries`)
  await page.getByRole('link', { name: 'Tenant created' }).first().click()
  await page.waitForURL(/action=tenant.create/)
})

scenario('the search names its tenant, and leads to the others', async () => {
  await admin('tenants', { id: 'retail' })
  await page.goto(`/${tenant}/jobs`)
  await page.getByRole('button', { name: /^Search/ }).click()
  await see(dialog, 'This searches the tenant default')
  await dialog.getByRole('combobox').fill('retail')
  await dialog.getByRole('option', { name: 'retail Tenant' }).click()
  await page.waitForURL('/tenants/retail')
})

scenario('the overview of 100 clusters stays under 300 kB, and asks nothing about a single cluster', async () => {
  for (let i = 0; i < 98; i++) await admin(`${tenant}/clusters`, { id: `c${i}`, authority: 'root' })
  for (let i = 0; i < 6; i++) await admin(`${tenant}/clusters/c${i}:freeze`, { reason: `incident ${i}` })
  await visit(page, `/${tenant}/jobs`) // the start page opens the tenant that was used last
  const fresh = await openPage({ ...desktop, storageState: await page.context().storageState() })
  await fresh.goto('/', { waitUntil: 'networkidle' })
  await see(fresh, '1–10 of at least 10')
  const loaded = await fresh.evaluate(() => performance.getEntries().map((entry) => entry.toJSON()))
  assert.deepEqual(
    loaded.filter(({ name }) => /(clusters|trustDomains)\/\w/.test(name)),
    [],
  )
  const bytes = loaded.reduce((sum, { transferSize = 0 }) => sum + transferSize, 0)
  const parts = loaded.filter((entry) => entry.transferSize).map((entry) => `${entry.transferSize} ${entry.name}`)
  assert.ok(bytes < 300_000, `got ${bytes} bytes, want under 300,000:\n${parts.join('\n')}`)

  for (const more of await fresh.getByRole('button', { name: /^Show more/ }).all()) await more.click()
  await fresh.getByText(/^5 more of this kind/).click()
  await button(fresh, 'Show more (1 left)').click()
  await see(fresh, 'incident 5')
})

scenario('one picture leads from the CAs to 50 more clusters and 300 more applications', async () => {
  await admin(`${tenant}/authorities`, { id: 'shops', regions: ['eu-west', 'us-east'] })
  await admin(`${tenant}/authorities/shops/issuers`, { region: 'eu-west' })
  for (let i = 0; i < 50; i++) await admin(`${tenant}/clusters`, { id: `shop${i}`, authority: 'shops' })
  // Bundles need a real Cassandra, so database.mjs checks their place in the picture.
  for (let i = 0; i < 300; i++) await admin(`${tenant}/applications`, { id: `till${i}` })

  const { items } = await admin(`${tenant}/applications?pageSize=1000`)
  const pages = { desktop: await logIn(ada), phone: await logIn(ada, { ...phone, colorScheme: 'dark' }) }
  for (const [name, page] of Object.entries(pages)) {
    await visit(page, `/${tenant}/authorities`)
    await see(page, 'Replaced: eu-west-1')
    await see(page, /expires in 3 years/)
    await button(page, `${items.length - 8} more applications`).waitFor()
    await look(page, `signing-${name}`)

    const shops = page.getByRole('list', { name: 'Signed by shops' })
    await button(shops, '44 more clusters').click()
    assert.equal(await shops.getByRole('link').count(), 50)

    await page.getByRole('searchbox', { name: 'Find a cluster' }).fill('till99')
    await shops.getByText('No cluster to show').waitFor()
    const found = page.getByRole('list', { name: /^Signed by/ }).getByRole('link')
    assert.deepEqual(await found.allTextContents(), ['till99'])

    await visit(page, `/${tenant}/authorities/shops`)
    await see(page, 'Replaced by eu-west-2')
    await look(page, `hierarchy-${name}`)
  }
})
