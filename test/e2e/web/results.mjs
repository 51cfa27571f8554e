// A refusal marks its field or offers its button, and a result claims only what has happened.
import assert from 'node:assert/strict'
import { execSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { after } from 'node:test'
import { act, browser, button, field, look, lookTwice, narrow, saved, scenario, see, submit, visit, wide } from './browser.mjs'
import { admin, createCompanyCAs, createUser, issue, logIn, tenant } from './system.mjs'

after(() => browser.close())

const page = await logIn(await createUser('ada', 'administrator', 'system'), { viewport: wide })
const section = (name) => page.locator('section').filter({ has: page.getByRole('heading', { name, exact: true }) })
const folder = process.env.CSM_TEMP

scenario('a missing secret marks its field, and a missing destination offers its dialog', async () => {
  await visit(page, `/${tenant}/channels`)
  const hook = { Name: 'team', Type: 'webhook', URL: 'https://hook.invalid' }
  const dialog = await act(page, 'Add a channel', hook)
  await dialog.locator('[type=submit]').click()
  await see(dialog, 'Check “Signing secret”')
  assert.doesNotMatch(await dialog.innerText(), /--secret-file/)
  assert.ok(await field(dialog, 'Signing secret').evaluate((input) => input === document.activeElement))
  await lookTwice(page, 'marked-field')

  await field(dialog, 'Signing secret').fill('a'.repeat(32))
  await dialog.locator('[type=submit]').click()
  await button(dialog, 'Allow a destination').waitFor()
  assert.doesNotMatch(await dialog.innerText(), /csm notify/)
  await lookTwice(page, 'offered-button')

  await button(dialog, 'Allow a destination').click()
  const destinations = page.getByRole('dialog', { name: 'Edit destinations' })
  await field(destinations, 'Destinations').fill('hook.invalid:443')
  await field(destinations, 'Destinations').blur()
  await button(destinations, 'Save').click()
  await destinations.waitFor({ state: 'detached' })
  await button(page.getByRole('dialog'), 'Cancel').click()
})

scenario("an authority under a company's three CAs fits the page, and offers nothing that needs their keys", async () => {
  const company = createCompanyCAs()
  await visit(page, `/${tenant}/authorities`)
  const request = await saved(page, () => submit(page, 'Make a request', { Name: 'corp' }))
  await see(page.getByRole('table', { name: 'Requests that wait for an answer' }), 'corp')
  await section('Under your company’s root').scrollIntoViewIfNeeded()
  await lookTwice(page, 'waiting-request')
  const answer = company.sign(request)
  const dialog = await act(page, 'Install the answer', { Name: 'corp', Certificates: answer }, 'Install the answer')
  await see(dialog, 'Check “Certificates (PEM)”')
  assert.doesNotMatch(await dialog.innerText(), /--chain/)
  await button(dialog, 'Cancel').click()

  await submit(page, 'Install the answer', { Certificates: Buffer.concat([answer, company.chain]) })
  await page.getByText('Waits for its answer').waitFor({ state: 'detached' })
  await visit(page, `/${tenant}/authorities/corp`)
  await see(section('Hierarchy'), 'middle')
  assert.equal(await page.getByRole('button', { name: /^(Renew|Add an issuing CA)$/ }).count(), 0)
  await lookTwice(page, 'three-levels')
})

scenario('a used name marks its field, and a scan outside all ranges offers to allow one', async () => {
  await visit(page, `/${tenant}/authorities`)
  const dialog = await act(page, 'Create an authority', { Name: 'root' })
  await dialog.locator('[type=submit]').click()
  await see(dialog, 'Check “Name”')
  await button(dialog, 'Cancel').click()

  await visit(page, `/${tenant}/scans`)
  await act(page, 'Create a scan', { Name: 'own', Ranges: '127.0.0.1' })
  await dialog.locator('[type=submit]').click()
  await button(dialog, 'Allow a range').waitFor()
  assert.doesNotMatch(await dialog.innerText(), /csm inventory/)
  await button(dialog, 'Cancel').click()
})

scenario('a refusal leads to the tab that has its remedy', async () => {
  await visit(page, `/${tenant}/applications`)
  const dialog = await act(page, 'Register an application', { Name: 'orders', 'Only this authority': 'gone' }, 'Register')
  await dialog.getByRole('link', { name: 'Open “Authorities”' }).click()
  await page.waitForURL(`/${tenant}/authorities`)
})

scenario('on a phone, the warnings of a plan come before its confirmation', async () => {
  await page.setViewportSize(narrow)
  await visit(page, '/tenants')
  const dialog = await act(page, 'Suspend', { Reason: 'test' }, 'Show the plan')
  const confirmation = await field(dialog, 'Type').boundingBox()
  const last = await dialog.getByRole('listitem').last().boundingBox()
  assert.ok(last.y + last.height <= confirmation.y)
  await look(page, 'plan-375')
  await page.keyboard.press('Escape')
  await page.setViewportSize(wide)
})

scenario('an approval names the subject that it revokes, and links to it', async () => {
  const { name } = await issue('ledger-writer')
  await admin(`${tenant}/approvalRules:set`, { actions: ['revoke'] })
  await visit(page, `/${name}`)
  const dialog = await act(page, 'Revoke', { Reason: 'laptop lost' }, 'Show the plan', 'Ask for approval')
  await dialog.getByRole('link', { name: 'Follow the approval' }).click()

  await page.getByRole('heading', { name: 'Revoke ledger-writer', level: 1 }).waitFor()
  await page.locator(`main a[href="/${name}"]`).waitFor()
  await lookTwice(page, 'approval')
})

scenario('the audit log finds an action by its title, and its export counts only whole events', async () => {
  const { name } = await createUser('vic', 'viewer', tenant)
  await visit(page, `/${name}`)
  await submit(page, 'Disable')
  await page.goto(`/${tenant}/auditEntries?action=User+disabled`)
  await page.getByRole('row').filter({ hasText: 'User disabled' }).waitFor()

  await page.goto(`/${tenant}/auditEntries?scope=tenant`)
  const file = await saved(page, () => act(page, 'Export', { Content: 'signed' }, 'Export'))
  const events = readFileSync(file, 'utf8').match(/"event":/g).length
  await see(page.getByRole('dialog'), `Saved ${events} events`)
  await page.keyboard.press('Escape')
})

scenario('the findings say how old they are, and Back leads from a cause to all', async () => {
  const weak = execSync('openssl req -x509 -newkey rsa:1024 -noenc -subj /CN=weak -addext basicConstraints=CA:FALSE -keyout weak.key', { cwd: folder, stdio: 'pipe' })
  await visit(page, `/${tenant}/certificates`)
  await submit(page, 'Import', { 'Name of the set': 'partner', Certificates: weak })
  await visit(page, `/${tenant}/findings`)
  await submit(page, 'Assess now')
  await see(page, 'Assessed')
  await lookTwice(page, 'findings')

  await section('By cause').getByRole('table').getByRole('link').first().click()
  await see(page, 'Findings of one cause')
  await page.goBack()
  await see(page, 'By cause')
})

scenario("today's posture says when it was counted and assessed", async () => {
  await visit(page, `/${tenant}/dailyFigures`)
  await see(page, /Today’s were counted just now\. Findings and controls were assessed/)
  await lookTwice(page, 'posture')
})

scenario('a join command is taken back, and its maker’s name leads to the person', async () => {
  await admin(`${tenant}/clusters`, { id: 'dev_eu', authority: 'root' })
  const zoe = await createUser('Zoë Müller', 'operator', tenant)
  const operator = await logIn(zoe, { viewport: wide })
  await visit(operator, `/${tenant}/clusters/dev_eu`)
  await submit(operator, 'Add nodes', { Nodes: 'n1 10.0.0.1' })
  assert.equal(await operator.getByRole('main').getByRole('link', { name: 'Zoë Müller' }).count(), 0)

  await visit(page, `/${tenant}/clusters/dev_eu`)
  await section('Open join commands').scrollIntoViewIfNeeded()
  await lookTwice(page, 'open-tokens')
  await section('Open join commands').getByRole('link', { name: 'Zoë Müller' }).click()
  await page.waitForURL(`/${zoe.name}`)

  await submit(operator.getByRole('region', { name: 'Open join commands' }), 'Revoke')
  assert.equal((await admin(`${tenant}/clusters/dev_eu/joinTokens`)).items[0].state, 'revoked')
  await operator.context().close()
})
