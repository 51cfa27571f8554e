// An administrator, an invited person and an auditor do their work on a new system that has no CA.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { after } from 'node:test'
import {
  browser,
  button,
  confirm,
  desktop,
  field,
  look,
  openPage,
  saved,
  scenario,
  see,
  submit,
  visit,
} from './browser.mjs'
import { createUser, logIn, startReceiver, tenant } from './system.mjs'

after(() => browser.close())

const page = await logIn(await createUser('ada', 'administrator', 'system'))
const auditor = await openPage({ ...desktop, timezoneId: 'Asia/Tokyo' })
let invitation

scenario('an administrator sets up the system from the checklist', async () => {
  const receiver = await startReceiver()
  await button(page, 'Set up backups').waitFor()
  await look(page, 'new-system')
  await page.getByRole('link', { name: 'setup checklist' }).click()
  await see(page, '0 of 6 steps')
  await submit(page, 'Create an authority', { Name: 'main' })
  invitation = (await submit(page, 'Invite a person', { 'User name': 'olga', Role: 'auditor' }))[0]
  await submit(page, 'Add a channel', { Name: 'ops', Type: 'webhook', URL: receiver.url, Signing: 'a'.repeat(32) })
  await submit(page, 'Allow a range', { Range: '127.0.0.1/32' })
  await submit(page, 'Set up backups', { Schedule: 'Only on request' })
  await see(page, '4 of 6 steps')
  await look(page, 'checklist')
  await page.getByRole('link', { name: 'A channel' }).click()
  await submit(page, 'Test')
  assert.ok(receiver.requests.length > 0)
})

scenario('the button of a problem solves it', async () => {
  await visit(page, `/${tenant}`)
  await button(page, 'Back up now').click()
  await page.getByRole('dialog').waitFor()
  await confirm(page)
  await visit(page, `/${tenant}/setup`)
  await see(page, '1 verified backup')
  await see(page, '5 of 6 steps')
  await page.getByRole('link', { name: 'Backups' }).click()
  await submit(page, 'Edit settings', { Schedule: 'Every day', 'Backups to keep': '14' })
  await see(page, 'The newest 14')
  await look(page, 'backups')
})

scenario('an invited person chooses a password, and returns with it', async () => {
  const password = 'a sentence nobody guesses 42'
  await auditor.goto(invitation)
  await field(auditor, 'New password').fill(password)
  await field(auditor, 'Repeat').fill(password)
  await auditor.keyboard.press('Enter')
  await button(auditor, 'olga').click()
  await auditor.getByRole('menuitem', { name: 'Log out' }).click()
  await field(auditor, 'User name').fill('olga')
  await field(auditor, 'Password').fill(password)
  await button(auditor, 'Log in').click()
  await see(auditor, 'Live')
})

scenario('an auditor filters the log by local time, and exports it', async () => {
  const inTokyo = (hours) => new Date(Date.now() + (9 + hours) * 3_600_000).toJSON().slice(0, 16)
  const exported = (Content) => saved(auditor, () => submit(auditor, 'Export', { Content }))
  await auditor.getByRole('link', { name: 'Audit log' }).click()
  await field(auditor, 'Period').selectOption('custom')
  await field(auditor, 'From').fill(inTokyo(-2))
  await field(auditor, 'Until').fill(inTokyo(-1))
  await see(auditor, 'No event matches')
  assert.match(readFileSync(await exported('csv'), 'utf8'), /^seq,time,.*\n$/)
  await field(auditor, 'Until').fill(inTokyo(1))
  await see(auditor, 'Authority created')
  await look(auditor, 'audit')
  assert.match(readFileSync(await exported('csv'), 'utf8'), /user:ada,.*,authority\.create,/)
  execFileSync(`${process.env.CSM_PROGRAMS}/csm`, ['audit', 'verify', '--allow-withheld', await exported('signed')])
})
