// Follows the link that `make run` prints, and writes the README's pictures into the folder CSM_SCREENSHOTS.
import { browser, openPage, savePicture, see, settled, visit } from './browser.mjs'

try {
  const page = await openPage()
  const save = async (name) => {
    await see(page, 'Secured')
    await settled(page)
    await savePicture(page, name)
  }

  await page.goto(process.env.CSM_LINK)
  await page.waitForURL(/\/tenants\//)
  await save('overview')

  await visit(page, '/tenants/default/clusters/shop')
  await save('cluster')
} finally {
  await browser.close()
}
