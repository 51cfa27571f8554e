// What users do in the web interface. The tests run in order, on one system.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { after } from 'node:test'
import {
  act,
  browser,
  button,
  checkAccessible,
  desktop,
  openPage,
  phone,
  scenario,
  see,
  settled,
  visit,
} from './browser.mjs'
import { admin, allProved, createUser, eventually, harness, issue, logIn, populate, tenant, totp } from './system.mjs'

const markup = `<img src=x onerror=alert(1)>"'</b>`
const password = 'a sentence nobody guesses 42'

after(() => browser.close())

await createUser('ada', 'administrator', 'system', { password })
const screens = await populate(markup)
const page = await openPage({ ...desktop, timezoneId: 'Asia/Kolkata' })

async function enterPassword(text) {
  await page.getByLabel('User name').fill('ada')
  await page.getByLabel(/^Password/).fill(text)
  await page.keyboard.press('Enter')
}

async function logOut() {
  await button(page, 'ada').click()
  await page.getByRole('menuitem', { name: 'Log out' }).click()
  await see(page, 'Log in to CSM')
}

scenario('a deep link survives a login, and second factors are enrolled and used', async () => {
  const devtools = await page.context().newCDPSession(page)
  await devtools.send('WebAuthn.enable')
  const options = { protocol: 'ctap2', transport: 'usb', hasUserVerification: true, isUserVerified: true }
  await devtools.send('WebAuthn.addVirtualAuthenticator', { options })

  await page.goto('/account')
  await enterPassword('wrong')
  await page.getByRole('alert').waitFor()
  await checkAccessible(page)
  await enterPassword(password)

  const dialog = await act(page, 'Add a second factor', {}, 'Authenticator app')
  const secret = await dialog.locator('pre').textContent()
  await dialog.getByLabel('Code from the app').fill(totp(secret))
  await button(dialog, 'Confirm').click()
  await button(dialog, 'I have saved them').click()
  await act(page, 'Add a second factor', {}, 'Security key or passkey', 'Register the key')
  await page.getByRole('cell', { name: 'Security key' }).waitFor()

  await logOut()
  await enterPassword(password)
  await button(page, 'Use a security key or passkey').click()
  await logOut()
  await enterPassword(password)
  await page.getByLabel(/^Code/).fill(totp(secret, 1))
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'Overview' }).waitFor()
  assert.equal(await page.evaluate(() => document.cookie), '', 'scripts can read a cookie')
})

scenario('a renewal, started by keyboard, is followed to its proof', async () => {
  await allProved()
  const clusters = page.getByRole('table', { name: 'Clusters' })
  await clusters.getByRole('link', { name: 'prod', exact: true }).press('Enter')
  await page
    .getByRole('link', { name: /Proved/ })
    .first()
    .press('Enter')
  await button(page, 'Renew').press('Enter')
  await page.waitForFunction(() => document.activeElement.matches('[role=dialog] input'))
  await page.keyboard.type('Schlüssel ✓')
  await page.keyboard.press('Tab')
  await page.keyboard.press('Enter')
  await see(page, /csm node renew prod\/\S+ --reason 'Schlüssel ✓'/)
  await checkAccessible(page)
  await page.keyboard.press('Shift+Tab')
  await page.keyboard.press('Shift+Tab')
  await page.keyboard.press('Enter')
  const renewal = page.getByRole('listitem').filter({ hasText: 'Renewal' })
  await see(renewal, 'Proved')
  await see(renewal, /Handshake from .* accepted/)
})

scenario('on a phone, a developer requests a certificate that a second person approves', async () => {
  const developer = await logIn(await createUser('dev', 'developer', tenant), { ...phone, colorScheme: 'dark' })
  await see(developer, 'No applications yet')
  await visit(page, `/${tenant}/applications`)
  await act(
    page,
    'Register an application',
    { Name: 'orders', Owners: 'dev', 'DNS names': 'orders.example.com' },
    'Register',
  )

  await page.getByRole('heading', { name: 'orders', exact: true }).waitFor()
  await developer.reload()
  await developer.getByRole('link', { name: 'orders' }).click()
  await see(developer, 'No certificate yet')
  assert.equal(await developer.getByRole('button', { name: /Delete|Edit/ }).count(), 0)
  const dialog = await act(
    developer,
    'Request a certificate',
    { Template: 'short-lived', Reason: markup },
    'Show the plan',
    'Ask for approval',
  )
  await dialog.getByRole('link', { name: 'Follow the approval' }).click()
  await see(developer, 'Waiting for a second person')
  assert.equal(await button(developer, 'Approve').count(), 0)
  await checkAccessible(developer)

  await visit(page, `/${tenant}`)
  await page.getByRole('link', { name: /^Approvals \d waiting/ }).waitFor()
  await page.getByRole('link', { name: 'Review: Certificate for orders' }).click()
  await see(page, markup)
  await act(page, 'Approve', {}, 'Show the plan', 'Approve')
  await see(developer, 'Approved by ada')
  await act(developer, 'Get the certificate', {}, 'Get the certificate')
  await see(developer, 'Your private key is ready')
  await checkAccessible(developer)

  const saved = developer.waitForEvent('download')
  await act(developer, 'Download with the key', {}, 'Download')
  await (await saved).saveAs(`${process.env.CSM_TEMP}/java.zip`)
  const sh = (script) => execFileSync('sh', ['-ec', script], { cwd: process.env.CSM_TEMP }).toString()
  const storePassword = sh('jar xf java.zip; cat password.txt')
  await see(developer, `keystore-password = "${storePassword}"`)
  assert.match(
    sh('keytool -list -v -keystore keystore.p12 -storepass:file password.txt'),
    /PrivateKeyEntry.*orders\.example\.com/s,
  )
  assert.match(sh('keytool -list -keystore truststore.p12 -storepass:file password.txt'), /trustedCertEntry/)

  await act(developer, 'Revoke', {}, 'Show the plan', 'Revoke')
  await see(developer, 'Revoked: Superseded')
  await developer.context().close()
})

scenario('a search lives in the link, rows leave it live, and times name their zone', async () => {
  const [leaving, staying] = [await issue('search-one'), await issue(`search-${markup}`)]
  await page.goto(`/${tenant}/certificates?state=active`)
  await page.getByRole('searchbox').fill('search-')
  await page.waitForURL(/state=active&q=search-/)
  await page.getByRole('row').nth(3).waitFor({ state: 'detached' })
  await see(page, 'search-one')
  await admin(`${leaving.name}:revoke`, {})
  await page.getByText('search-one').waitFor({ state: 'detached' })
  await page.getByRole('link', { name: `search-${markup}` }).click()
  const inKolkata = new Date(Date.parse(staying.notAfter) + 5.5 * 3600_000).toISOString().slice(11, 19)
  await see(page, `${inKolkata} GMT+5:30`)
})

scenario('the overview starts with the clusters', async () => {
  await visit(page, `/${tenant}`)
  assert.equal(await page.getByRole('heading', { level: 2 }).first().textContent(), 'Clusters')
})

scenario('the address of the list of certificates opens the inventory and the calendar, with their filters', async () => {
  const { notAfter } = await issue('in-the-calendar', { dns: ['calendar.example.com'] })
  const listed = page.getByRole('link', { name: 'in-the-calendar' })
  await page.goto(`/${tenant}/certificates?q=in-the-calendar&scope=inventory`)
  await page.getByRole('columnheader', { name: 'Used at' }).waitFor()
  await page.getByText('Issued by CSM').click()
  await page.getByRole('columnheader', { name: 'Issuer' }).waitFor()
  await listed.waitFor()

  await page.goto(`/${tenant}/certificates?scope=inventory&calendar=shown&month=${notAfter.slice(0, 7)}&day=${notAfter.slice(0, 10)}`)
  await see(page, `Expiring on ${Number(notAfter.slice(8, 10))} `)
  await listed.waitFor()
  await button(page, 'Previous month').click()
  await listed.waitFor({ state: 'detached' })
})

scenario('the browser checks the proof of an audit event', async () => {
  await page.goto(`/${tenant}/auditEntries?action=cluster.create`)
  await button(page, 'Proof').first().click()
  await see(page, 'This event is in the log')
})

scenario('a viewer of one cluster sees no trace of another, and no actions', async () => {
  const viewer = await logIn(await createUser('vic', 'viewer', `${tenant}/clusters/staging`))
  await see(viewer, '1 of 1')
  for (const path of [`/${tenant}`, `/${tenant}/certificates`, `/${tenant}/clusters/staging`]) {
    await visit(viewer, path)
    assert.doesNotMatch(await viewer.locator('body').textContent(), /prod|billing|payments/)
    assert.equal(await viewer.getByRole('alert').count(), 0)
  }
  assert.equal(await viewer.getByRole('main').getByRole('button').count(), 0)
  const { weeks } = await viewer.evaluate(async (path) => (await fetch(path)).json(), `/v1/${tenant}/expiries`)
  assert.equal(
    weeks.reduce((sum, week) => sum + week.nodes + week.applications, 0),
    1,
  )
  await visit(viewer, `/${tenant}/clusters/prod`)
  await viewer
    .getByRole('link', { name: /^Look up/ })
    .first()
    .click()
  await viewer.getByRole('heading', { name: 'Search the manual' }).waitFor()
  await viewer.context().close()
})

scenario('a backup is made by its button', async () => {
  const ready = async () => (await admin('system/backups')).items.filter(({ state }) => state === 'ready').length
  const before = await ready()
  await visit(page, '/system/backups')
  await act(page, 'Back up now', { Reason: 'before the upgrade' }, 'Back up now')
  await eventually(async () => (await ready()) > before)
})

scenario('a silence is added and ended, and the audit log finds it by its shown name', async () => {
  await visit(page, `/${tenant}/channels`)
  const silence = { Name: 'rack-move', Resource: 'prod', Reason: markup }
  await act(page, 'Add a silence', silence, 'Add a silence')
  await see(page.getByRole('table', { name: 'Silences of this tenant' }), markup)
  await (await act(page, 'End', {}, 'End')).waitFor({ state: 'detached' })
  await page.goto(`/${tenant}/auditEntries?actor=ada&resource=rack-move&since=1h`)
  await see(page, 'Silence deleted')
  await page.getByLabel(/^Actor/).fill('adda')
  await see(page, 'check the spelling')
})

scenario('the first page stays under 300 kB with all that it loads', async () => {
  const first = await openPage({ ...desktop, storageState: await page.context().storageState() })
  await first.goto('/', { waitUntil: 'networkidle' })
  await first.getByRole('list', { name: 'by week of expiry' }).waitFor()
  const loaded = await first.evaluate(() =>
    performance.getEntries().flatMap(({ transferSize, name }) => (transferSize ? [[transferSize, name]] : [])),
  )
  const bytes = loaded.reduce((sum, [size]) => sum + size, 0)
  assert.ok(bytes > 100_000 && bytes < 300_000, `${bytes} bytes:\n${loaded.join('\n')}`)
  await first.context().close()
})

scenario('every screen passes axe, and markup stays text', async () => {
  for (const path of screens) {
    await visit(page, path)
    assert.deepEqual(await page.getByRole('alert').allTextContents(), [], path)
    assert.equal(await page.locator('main img:not([src^="/assets/manual/images/"])').count(), 0, path)
    await checkAccessible(page)
  }
})

scenario('the page shows that its controller is gone, and catches up when it is back', async () => {
  await visit(page, `/${tenant}/clusters`)
  await harness('stop', {})
  await see(page, 'The connection to the controller is lost')
  await see(page, 'staging')
  await harness('start', {})
  await admin(`${tenant}/clusters`, { id: 'after-restart', authority: 'root' })
  await see(page, 'after-restart')
  await see(page, 'Live')
})

scenario('a session that ends in one tab ends in the other', async () => {
  const other = await page.context().newPage()
  await other.goto(`/${tenant}/clusters`)
  await settled(other)
  await logOut()
  await see(other, 'Your session has ended')
  assert.doesNotMatch(await other.locator('body').textContent(), /staging/)
})
