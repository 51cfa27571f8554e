// Three real nodes have the certificates of another CA. The operator uses only the keyboard.
import assert from 'node:assert/strict'
import { button, lookTwice, scenario, see, wide } from './browser.mjs'
import { submitByKeys } from './keyboard.mjs'
import * as ring from './ring.mjs'
import { createUser, logIn } from './system.mjs'

const page = await logIn(await createUser('zoe', 'administrator', 'system', { displayName: 'Zoë Müller' }), { viewport: wide })
const Reason = 'Änderung 4711'
const history = page.getByRole('table', { name: 'Recent changes' })
const before = await ring.servedIssuers()

async function takeOver() {
  await button(page, 'Replace the certificates').waitFor(ring.restarts)
  await submitByKeys(page, 'Replace the certificates', { 'Pause between': '2s', Reason }, 'Show the plan', 'Start the take-over')
  await button(page, 'Finish the take-over').waitFor(ring.restarts)
  await page.getByRole('img', { name: '3 of 3 nodes proved' }).waitFor()
  for (const issuer of await ring.servedIssuers()) assert.notEqual(issuer, before[0])
}

scenario('the cluster is adopted, and gets its previous certificates back', async () => {
  await ring.addCluster(page)
  await button(page, 'Adopt').waitFor()
  await lookTwice(page, 'adopt-ready')
  await submitByKeys(page, 'Adopt', { Reason }, 'Show the plan', 'Adopt')
  await takeOver()
  await lookTwice(page, 'adopt-taken-over')

  await submitByKeys(page, 'Roll back', { Reason }, 'Show the plan', 'Roll back')
  await history.getByText('Rolled back').first().waitFor(ring.restarts)
  await see(page, '3 nodes, to be signed by root')
  await lookTwice(page, 'adopt-back')
  assert.deepEqual(await ring.servedIssuers(), before)
})

scenario('the second take-over is finished', async () => {
  await takeOver()
  await submitByKeys(page, 'Finish the take-over', { Reason }, 'Show the plan', 'Finish the take-over')
  await history.getByRole('row').filter({ hasText: 'Take-over' }).filter({ hasText: 'Done' }).waitFor(ring.restarts)
  await see(page, '3 nodes, signed by root')
  await lookTwice(page, 'adopt-done')
  await ring.checkNeighboursUntouched()
})
