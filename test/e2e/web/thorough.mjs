// The slower checks: every screen on a phone in the dark theme, every dialog, and changes of a whole cluster.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { after } from 'node:test'
import { act, browser, button, checkAccessible, openPage, phone, scenario, see, visit } from './browser.mjs'
import { admin, allProved, createUser, logIn, populate, tenant } from './system.mjs'

after(() => browser.close())

const ada = await createUser('ada', 'administrator', 'system')
const screens = await populate('a'.repeat(60))
await allProved()
const page = await logIn(ada, { ...phone, colorScheme: 'dark' })

for (const path of screens) {
  scenario(`${path} and its dialogs pass axe, and csm accepts their commands`, async () => {
    await visit(page, path)
    await checkAccessible(page)
    for (const fold of await page.getByText('Change the protections').filter({ visible: true }).all()) await fold.click()
    const actions = page.locator('main button[aria-haspopup=dialog]:not([data-tone])') // a control's cell only shows evidence
    // A bulk action has no single command.
    for (const label of new Set(await actions.filter({ hasNotText: / all$/ }).allTextContents())) {
      const dialog = await act(page, label, {}, 'csm command')
      const command = await dialog.locator('pre').last().textContent()
      // csm refuses an unknown flag before it prints its help.
      for (const part of command.split(/\s+&&\s+/)) {
        const help = execFileSync('sh', ['-c', `${process.env.CSM_PROGRAMS}/${part} --help`]).toString()
        assert.doesNotMatch(help, /Available Commands/, part)
      }
      await checkAccessible(page)
      await page.keyboard.press('Escape')
      await dialog.waitFor({ state: 'detached' })
    }
  })
}

scenario('a rollout is planned, started, paused and resumed', async () => {
  await visit(page, `/${tenant}/clusters/prod`)
  await act(page, 'Plan a rollout', { 'Pause between': '2s', Reason: 'yearly' }, 'Show the plan', 'Start the rollout')
  await act(page, 'Pause', { Reason: 'pager' }, 'Pause')
  await see(page, 'Paused')
  await act(page, 'Resume', { Reason: 'false alarm' }, 'Show the plan', 'Resume')
  await see(page.getByRole('table', { name: 'Recent changes' }), 'Done')
})

scenario('a freeze needs the name typed, and a frozen cluster says so', async () => {
  await visit(page, `/${tenant}/clusters/prod`)
  const dialog = await act(page, 'Freeze', { Reason: 'incident 7' }, 'Show the plan')
  assert.ok(await button(dialog, 'Freeze').isDisabled())
  await dialog.getByLabel('to confirm').fill('prod')
  await button(dialog, 'Freeze').click()
  await see(page, 'Frozen: incident 7')
  await admin(`${tenant}/clusters/prod:unfreeze`, { reason: 'over' })
})

scenario('a rotation is started and rolled back', async () => {
  await admin(`${tenant}/authorities`, { id: 'next' })
  await admin(`${tenant}/authorities/next/issuers`, { region: 'eu-west' })
  await visit(page, `/${tenant}/clusters/staging`)
  await act(
    page,
    'Rotate the CA',
    { 'New authority': 'next', 'Pause between': '1s', Reason: 'new root' },
    'Show the plan',
    'Start the rotation',
  )
  await button(page, 'Retire the old CA').waitFor()
  await checkAccessible(page)
  await act(page, 'Roll back', { Reason: 'not yet' }, 'Show the plan', 'Roll back')
  await see(page.getByRole('table', { name: 'Recent changes' }), 'Rolled back')
})

scenario('an unattended page logs out', async () => {
  const idle = await logIn(ada)
  await see(idle, 'Live')
  await idle.evaluate(() => localStorage.setItem('csm-last-input', Date.now() - 16 * 60_000))
  await see(idle, 'Your session has ended')
  assert.equal(await idle.evaluate(async () => (await fetch('/v1/whoami')).status), 401)
})

scenario(
  'a temporary password must be replaced, and a session that an administrator ends is gone at once',
  async () => {
    const [first, second] = ['only for the first login 1', 'a sentence nobody guesses 42']
    const user = await createUser('tom', 'viewer', tenant, { password: first, temporary: true })
    const tom = await openPage()
    await tom.goto('/')
    await tom.getByLabel('User name').fill('tom')
    await tom.getByLabel(/^Password/).fill(first)
    await button(tom, 'Log in').click()
    await tom.getByLabel('Current password').fill(first)
    await tom.getByLabel(/^New password/).fill(second)
    await tom.getByLabel('Repeat').fill(second)
    await button(tom, 'Change the password').click()
    await see(tom, 'Live')
    await admin(`${user.name}:logout`, {})
    await see(tom, 'Your session has ended')
  },
)

// This comes last, because every later grant would need approval.
scenario('a role that expires is granted after two approvals', async () => {
  const approvers = [await createUser('bob', 'administrator', tenant), await createUser('eve', 'administrator', tenant)]
  const rules = { templates: ['short-lived'], actions: ['grant-role'], approvers: 2 }
  await admin(`${tenant}/approvalRules:set`, rules)
  await visit(page, '/system/users/erin')
  const dialog = await act(page, 'Grant a role', { Role: 'auditor', Expires: '8h' })
  await dialog.locator('[type=submit]').click()
  await dialog.getByRole('link', { name: 'Follow the approval' }).click()
  await see(page, 'Waiting for a second person')
  for (const user of approvers) {
    const approver = await logIn(user)
    await visit(approver, new URL(page.url()).pathname)
    await act(approver, 'Approve', {}, 'Show the plan', 'Approve')
    await see(page, `Approved by ${user.username}`)
    await approver.context().close()
  }
  await (await act(page, 'Complete the request', {}, 'Complete the request')).waitFor({ state: 'detached' })
  await visit(page, '/system/users')
  await see(page.getByRole('table', { name: 'Effective roles' }), 'auditor, expires')
})
