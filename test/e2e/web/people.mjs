// People lose roles, forget passwords and click twice.
import assert from 'node:assert/strict'
import { after } from 'node:test'
import { browser, button, field, fill, look, openPage, scenario, see, submit, visit } from './browser.mjs'
import { admin, createUser, issue, logIn, tenant } from './system.mjs'

after(() => browser.close())

const page = await logIn(await createUser('ada', 'administrator', 'system'))

/** Collects the requests of a page that change something. */
function writesOf(page) {
  const sent = []
  page.on('request', (request) => request.method() === 'POST' && sent.push(new URL(request.url())))
  return (suffix) => sent.filter(({ pathname, search }) => pathname.endsWith(suffix) && !search.includes('planOnly'))
}

scenario('a user whose last role is revoked is told so, and keeps no data', async () => {
  await issue('ledger-reader')
  const user = await createUser('vic', 'viewer', tenant)
  const vic = await logIn(user)
  await visit(vic, `/${tenant}/certificates`)
  await see(vic, 'ledger-reader')

  await visit(page, `/${user.name}`)
  await submit(page, 'Revoke')

  await see(vic, 'Your last role has ended')
  await see(vic, 'You have no role yet')
  assert.doesNotMatch(await vic.locator('body').innerText(), /ledger-reader|Offline/)
  await look(vic, 'no-role')
  await vic.context().close()
})

scenario('a user who gains or loses one of several roles is told so', async () => {
  const user = await createUser('olga', 'viewer', tenant)
  const olga = await logIn(user)
  await visit(olga, `/${tenant}/clusters`)

  await admin(`${tenant}/roleBindings`, { role: 'operator', subject: user.subject })
  await see(olga, 'You have been given more access')
  await button(olga, 'Add a cluster').first().waitFor()

  await visit(page, `/${user.name}`)
  await submit(page.getByRole('row').filter({ hasText: 'operator' }), 'Revoke')
  await see(olga, 'You have lost a part of your access')
  assert.equal(await button(olga, 'Add a cluster').count(), 0)
  await olga.context().close()
})

scenario('the page of a developer without an application is live, repeats no refused request, and ends with the user', async () => {
  const user = await createUser('dan', 'developer', tenant)
  const dan = await logIn(user)
  await see(dan, 'Live')
  let refusals = 0
  dan.on('response', (response) => response.status() === 403 && refusals++)
  await visit(dan, `/${tenant}/clusters/hidden/nodes/n1`)
  const before = refusals
  for (let polls = 0; polls < 2; polls++) await dan.waitForResponse('**/v1/whoami')
  assert.equal(refusals, before)

  await visit(dan, `/${tenant}/authorities`)
  await admin(`${tenant}/authorities`, { id: 'second', regions: ['eu-west'] })
  await dan.getByRole('link', { name: 'second' }).waitFor()

  await admin(`${user.name}:disable`, {})
  await see(dan, 'Your session has ended')
  assert.doesNotMatch(await dan.locator('body').innerText(), /second/)
  await dan.context().close()
})

scenario('a login link replaces a forgotten password', async () => {
  const user = await createUser('fay', 'viewer', tenant, { password: 'a sentence nobody remembers 41' })
  const password = 'a sentence nobody guesses 42'
  const fay = await logIn(user)
  await visit(fay, '/account')
  await submit(fay, 'Change the password', { 'New password': password, 'Repeat the new password': password })
  await fay.context().close()

  const again = await openPage()
  await again.goto('/login')
  await fill(again, { 'User name': 'fay', Password: password })
  await button(again, 'Log in').click()
  await see(again, 'Live')
  await again.context().close()
})

scenario("a tenant's administrator is not offered what needs a role on the system", async () => {
  await visit(page, '/tenants')
  await button(page, 'Quota').waitFor()

  const tia = await logIn(await createUser('tia', 'administrator', tenant))
  await visit(tia, '/tenants')
  await tia.getByRole('row').filter({ hasText: 'default' }).waitFor()
  assert.equal(await tia.getByRole('button', { name: /^(Quota|Suspend)$/ }).count(), 0)
  await tia.context().close()
})

scenario('two clicks before the next render send one request, and claims lose their spaces', async () => {
  const writes = writesOf(page)
  await visit(page, `/${tenant}/trustRules`)
  await button(page, 'Create a trust rule').click()
  const dialog = page.getByRole('dialog')
  await fill(dialog, { Name: 'ci', Issuer: 'https://ci.invalid', Claims: 'repository = acme/orders' })

  await button(dialog, 'Create').evaluate((element) => {
    element.click()
    element.click()
  })
  await dialog.waitFor({ state: 'detached' })

  assert.equal(writes('/trustRules').length, 1)
  assert.deepEqual((await admin(`${tenant}/trustRules/ci`)).claims, { repository: ['acme/orders'] })
})

scenario('a double click confirms no plan, and a deleted directory leads to its list', async () => {
  const { name } = await admin(`${tenant}/acmeDirectories`, { id: 'web', authority: 'root', domains: ['*.apps.test'] })
  const writes = writesOf(page)
  await visit(page, `/${name}`)
  await button(page, 'Delete').click()
  const confirm = button(page.getByRole('dialog'), 'Delete')
  const typed = field(page.getByRole('dialog'), 'Type')
  await confirm.waitFor()
  if (await typed.count()) await typed.fill('web')

  await confirm.hover()
  await page.mouse.down({ clickCount: 2 })
  await page.mouse.up({ clickCount: 2 })
  assert.equal((await admin(name)).name, name)
  assert.equal(writes(':delete').length, 0)

  await confirm.click()
  await page.waitForURL(`/${tenant}/acmeDirectories`)
})

scenario('the theme changes without breaking the content security policy', async () => {
  await button(page, 'Use the dark theme').click()
  await button(page, 'Use the light theme').click()
})
