// Starts Chromium, and checks what must hold on every page.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import axe from 'axe-core'
import { chromium } from 'playwright-core'

const [address, port] = process.env.CSM_ADDRESS.split(':')

// WebAuthn needs a host name, so localhost leads to the controller. No other name resolves.
export const origin = `https://localhost:${port}`

export const desktop = { viewport: { width: 1440, height: 900 } }
export const phone = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true }
export const wide = { width: 1280, height: 800 }
export const narrow = { width: 375, height: 667 }

export const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium',
  args: [
    `--host-resolver-rules=MAP localhost ${address}, MAP * ~NOTFOUND`,
    '--ignore-certificate-errors',
    '--disable-gpu',
  ],
})

/** What no page may do: throw, break its content security policy, open an alert, or call another host. */
const violations = []

/** A test that also fails on a violation. On a failure it prints what the open pages show. CSM_SCENARIOS selects by name. */
export function scenario(name, run) {
  if (!name.match(process.env.CSM_SCENARIOS ?? '')) return
  test(name, async (t) => {
    try {
      await run()
      assert.deepEqual(violations.splice(0), [])
    } catch (error) {
      for (const page of browser.contexts().flatMap((context) => context.pages())) {
        t.diagnostic(
          `${page.url()}: ${(await page.locator('main, [role=dialog]').allInnerTexts()).reverse().join(' ').replace(/\s+/g, ' ')}`,
        )
      }
      throw error
    }
  })
}

/** Opens a page in a browser profile of its own. */
export async function openPage(options = desktop) {
  const context = await browser.newContext({ baseURL: origin, reducedMotion: 'reduce', ...options })
  context.setDefaultTimeout(Number(process.env.CSM_PATIENCE ?? 60_000))
  context.on('weberror', (error) => violations.push(error.error().stack))
  context.on('dialog', (dialog) => violations.push(`a dialog opened: ${dialog.message()}`) && dialog.dismiss())
  context.on('request', (request) => new URL(request.url()).origin === origin || violations.push(request.url()))
  context.on('console', (message) => /Content Security|Trusted/.test(message.text()) && violations.push(message.text()))
  return context.newPage()
}

/** Waits until a screen has its heading and its data. */
export async function settled(page) {
  await page.waitForFunction(() => document.querySelector('h1') && !document.querySelector('[aria-busy=true]'))
}

/** Opens a path inside the running page, as a link does. */
export async function visit(page, path) {
  await page.evaluate(async (path) => {
    const heading = document.querySelector('h1')
    const from = location.pathname
    if (from === path) return
    history.pushState({}, '', path)
    // A redirect may lead back to the open screen.
    while (heading?.isConnected && location.pathname !== from) await new Promise(requestAnimationFrame)
  }, path)
  await settled(page)
}

/** Checks WCAG 2.2 AA with axe, and that the page does not scroll sideways. */
export async function checkAccessible(page) {
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(axe.source)
  const found = await page.evaluate(async (width) => {
    const finite = document.getAnimations().filter((animation) => animation.effect.getTiming().iterations !== Infinity)
    await Promise.allSettled(finite.map((animation) => animation.finished))
    const runOnly = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa']
    const { violations } = await window.axe.run({ runOnly, resultTypes: ['violations'] })
    const problems = violations.map(({ id, nodes: [node] }) => `${id}: ${node.html} ${node.failureSummary}`)
    return document.documentElement.scrollWidth > width ? [...problems, 'it scrolls sideways'] : problems
  }, page.viewportSize().width)
  assert.deepEqual(found, [], `${page.url()}\n${found.join('\n')}`)
}

export const button = (scope, name) => scope.getByRole('button', { name, exact: true })

/** Waits for a text to be visible. */
export const see = (scope, text) => scope.getByText(text).filter({ visible: true }).first().waitFor()

/** The input whose label starts with the name. A picker's list has the same label. */
export const field = (scope, name) => scope.getByLabel(new RegExp(`^${name}`)).first()

/** Opens an action, fills its fields by their labels, and presses the given buttons in turn. */
export async function act(page, label, fields, ...buttons) {
  await button(page, label).first().click()
  const dialog = page.getByRole('dialog')
  await fill(dialog, fields)
  for (const name of buttons) {
    await button(dialog, name).waitFor()

    await typeName(dialog)
    await button(dialog, name).click()
  }
  return dialog
}

/** Fills fields by their labels. A Buffer is the content of a file. */
export async function fill(dialog, fields) {
  for (const [name, value] of Object.entries(fields)) {
    const input = field(dialog, name)
    if (Buffer.isBuffer(value)) await input.setInputFiles({ name: 'file', mimeType: 'text/plain', buffer: value })
    else if ((await input.evaluate(({ tagName }) => tagName)) === 'SELECT') await input.selectOption(value)
    else await input.fill(value)
    await input.blur() // a picker then takes the text, and closes its list
  }
}

/** A grave plan asks for the resource's name. */
export async function typeName(dialog) {
  const [question] = await dialog.getByText(/^Type “.*” to confirm$/).allTextContents()
  if (question) await dialog.getByLabel(question).fill(/“(.*)”/.exec(question)[1])
}

/** Confirms each step of the open dialog, and fails on a refusal. Returns the code blocks of its result. */
export async function confirm(page, dialog = page.getByRole('dialog')) {
  const next = dialog.locator('[type=submit]')
  for (let step = 0; step < 8; step++) {
    await dialog.locator('[data-loading], [aria-busy=true]').first().waitFor({ state: 'detached' })
    // A plan is bound to its resource's version, which may change meanwhile.
    const outdated = dialog.getByRole('alert').filter({ hasText: 'Show the plan again' })
    if (await outdated.count()) {
      await button(dialog, 'Show the plan').click()
      await outdated.waitFor({ state: 'detached' })
      continue
    }
    assert.deepEqual(await dialog.getByRole('alert').allInnerTexts(), [])
    if (!(await next.count())) {
      const blocks = await dialog.locator('pre').allTextContents()
      if (await button(dialog, 'Done').count()) await button(dialog, 'Done').click()
      await dialog.waitFor({ state: 'detached' })
      return blocks
    }
    await typeName(dialog)
    const pressed = await next.elementHandle()
    await pressed.click()
    await page.waitForFunction(
      (pressed) => !pressed.isConnected || document.querySelector('[role=dialog] [role=alert]'),
      pressed,
    )
  }
  assert.fail('the dialog does not end')
}

/** Opens an action in a page or a part of one, fills it, and confirms it. */
export async function submit(scope, label, fields = {}) {
  const page = scope.page?.() ?? scope
  await button(scope, label).first().click()
  await page.getByRole('dialog').locator('[type=submit]').waitFor()
  await fill(page.getByRole('dialog'), fields)
  return confirm(page)
}

/** Returns the path of the file that a step saves. */
export async function saved(page, step) {
  const [download] = await Promise.all([page.waitForEvent('download'), step()])
  return download.path()
}

/** Runs axe, and with CSM_SCREENSHOTS also saves a picture for a review of the design. */
export async function look(page, name) {
  const folder = process.env.CSM_SCREENSHOTS
  if (folder) await page.screenshot({ path: `${folder}/${name}.png`, animations: 'disabled' })
  await checkAccessible(page)
}

/** Looks at a page in a narrow and in a wide window, and leaves it wide. */
export async function lookTwice(page, name) {
  for (const size of [narrow, wide]) {
    await page.setViewportSize(size)
    await look(page, `${name}-${size.width}`)
  }
}

/** Saves a picture of the manual. */
export async function savePicture(page, name) {
  await page.screenshot({ path: `${process.env.CSM_SCREENSHOTS}/${name}.png` })
}
