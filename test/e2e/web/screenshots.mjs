// Writes the pictures of the documentation into the folder CSM_SCREENSHOTS.
// With CSM_SCREENSHOTS_ALL=1 it also writes every screen in light, in dark and on a phone, for a review of the design.
import { act, browser, desktop, phone, savePicture, see, visit } from './browser.mjs'
import { allProved, createUser, issue, logIn, populate, tenant } from './system.mjs'

const save = (page, name, fullPage = false) =>
  page.screenshot({ path: `${process.env.CSM_SCREENSHOTS}/${name}.png`, fullPage })

try {
  const ada = await createUser('ada', 'administrator', 'system')
  const screens = await populate('Invoices and payments')
  for (let i = 0; i < 24; i++) {
    const name = ['search', 'checkout', 'metrics', 'sessions', 'catalogue', 'reports'][i % 6]
    await issue(`${name}-${1 + Math.floor(i / 6)}`, {
      dns: [`${name}.example.com`],
      validity: `${8 + ((i * i * 7) % 75)}d`,
    })
  }
  await allProved()
  const pages = {
    light: await logIn(ada),
    dark: await logIn(ada, { viewport: { ...desktop.viewport, height: 1180 }, colorScheme: 'dark' }),
    phone: await logIn(ada, phone),
  }

  await visit(pages.dark, `/${tenant}/clusters/prod`)
  const dialog = await act(
    pages.dark,
    'Plan a rollout',
    { 'Pause between': '1s', Reason: 'Yearly key change' },
    'Show the plan',
    'csm command',
  )
  if (process.env.CSM_SCREENSHOTS_ALL) await save(pages.dark, 'plan')
  await dialog.getByRole('button', { name: 'Start the rollout' }).click()
  await see(pages.dark, /([2-9]) of \1 proved/)
  await pages.dark.getByText('Started the rollout').waitFor({ state: 'detached' })
  await see(pages.dark, 'Changing')
  await pages.dark.mouse.move(0, 0)
  await savePicture(pages.dark, 'ring')

  if (process.env.CSM_SCREENSHOTS_ALL) {
    for (let i = 0; i < 270; i++) await issue(`worker-${i}`, { validity: `${8 + (i % 75)}d` })
    for (const [look, page] of Object.entries(pages)) {
      for (const [i, path] of screens.entries()) {
        await visit(page, path)
        await save(page, `${look}-${String(i).padStart(2, '0')}`, look === 'phone')
      }
      await page.context().close()
    }
  }
} finally {
  await browser.close()
}
