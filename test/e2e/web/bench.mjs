// Measures one part of `bench -only web,fleet`, and prints its figures as JSON.
import { browser, desktop, openPage, visit } from './browser.mjs'
import { createUser, issue, logIn, tenant } from './system.mjs'

const part = process.argv[2]

async function median(measure) {
  const values = []
  for (let i = 0; i < 5; i++) values.push(await measure(i))
  return values.sort((a, b) => a - b)[2]
}

/** Loads a path with an empty cache. Returns the milliseconds until the selector matches, and the bytes so far. */
async function load(storageState, path, selector) {
  const page = await openPage({ ...desktop, storageState })
  await page.addInitScript((selector) => {
    window.shown = new Promise((resolve) => {
      const check = () => document.querySelector(selector) && requestAnimationFrame(() => resolve(performance.now()))
      new MutationObserver(check).observe(document, { childList: true, subtree: true })
    })
  }, selector)
  await page.goto(path, { waitUntil: 'commit' })
  const ms = await page.evaluate(() => window.shown)
  const bytes = await page.evaluate(() =>
    performance.getEntries().reduce((sum, entry) => sum + (entry.transferSize ?? 0), 0),
  )
  await page.context().close()
  return { ms, bytes }
}

/** Returns the milliseconds from an input into the search box until the page shows the expected text. */
async function search(page, text, expected) {
  await visit(page, `/${tenant}/jobs`)
  await visit(page, `/${tenant}/certificates`)
  await page.evaluate((expected) => {
    window.took = new Promise((resolve) => {
      addEventListener(
        'input',
        ({ timeStamp }) => {
          const main = document.querySelector('main')
          const done = () =>
            location.search && !main.querySelector('[aria-busy=true]') && main.textContent.includes(expected)
          let busy = false
          new MutationObserver(() => {
            busy ||= !!main.querySelector('[aria-busy=true]')
            if (busy && done()) resolve(performance.now() - timeStamp)
          }).observe(main, { childList: true, subtree: true, attributes: true })
        },
        { once: true },
      )
    })
  }, expected)
  await page.getByRole('searchbox').fill(text)
  return page.evaluate(() => window.took)
}

try {
  // The rows that the bench wrote have no real bytes. The newest certificates, which a page shows, are real.
  for (let i = 0; part === 'search' && i < 50; i++) await issue(`real${i}.growth.example`, { authority: 'p384' })
  const page = await logIn(await createUser(part, 'administrator', 'system'))
  const cookies = await page.context().storageState()
  const time = (path, selector) => median(async () => (await load(cookies, path, selector)).ms)
  const verdict = 'main dl'
  const figures = {}
  if (part !== 'search') {
    await page.close()
    figures.overview = await time('/', verdict)
  }
  if (part === 'first') figures.kilobytes = (await load(cookies, '/', verdict)).bytes / 1000
  if (part === 'fleet') {
    figures.rings = await time('/', 'table[aria-label=Clusters]')
    figures.ring = await time(`/${tenant}/clusters/ring1`, 'main a[data-tone]')
  }
  if (part === 'search') {
    // Each run searches for another text, so no answer comes from the page's cache.
    figures['a rare name'] = await median((i) => search(page, `app${771 + i}.gro`, `app${771 + i}.growth`))
    figures['a common name'] = await median((i) => search(page, 'growth.example'.slice(i), 'growth.example'))
    figures['no name'] = await median((i) => search(page, `nowhere${i}`, 'No certificate matches'))
  }
  console.log(JSON.stringify(figures))
} finally {
  await browser.close()
}
