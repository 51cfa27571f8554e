// Works a page as a person without a mouse does. Each step fails if Tab cannot reach its control, or the focus is invisible.
import assert from 'node:assert/strict'
import { button, field } from './browser.mjs'

const longestWalk = 120

/** A field shows the focus by its border and its caret. */
const showsFocus = (element) => element.matches('input, textarea, select') || getComputedStyle(element).outlineStyle !== 'none'

export async function tabTo(control) {
  await control.waitFor()
  for (let presses = 0; presses < longestWalk; presses++) {
    if (await control.evaluate((element) => element === document.activeElement)) {
      assert.ok(await control.evaluate(showsFocus), `the focus on ${control} is invisible`)
      return
    }
    await control.page().keyboard.press('Tab')
  }
  assert.fail(`Tab does not reach ${control}`)
}

export async function press(control) {
  await tabTo(control)
  await control.page().keyboard.press('Enter')
}

/** Replaces the text of a field. In a list of choices, typing selects the choice that starts so. */
export async function type(input, text) {
  await tabTo(input)
  const { keyboard } = input.page()
  if (await input.evaluate(({ tagName }) => tagName !== 'SELECT')) await keyboard.press('Control+A')
  await keyboard.type(text)
}

/** The focus must stay on the page's content, or the next Tab starts again at the top. */
export async function checkFocusKept(page) {
  await page.waitForFunction(() => document.activeElement.closest('main'), undefined, { timeout: 5000 })
}

/** Opens an action, types into its fields, and presses the given buttons in turn. */
export async function actByKeys(scope, label, fields, ...buttons) {
  const page = scope.page?.() ?? scope
  await press(button(scope, label).first())
  const dialog = page.getByRole('dialog')
  await dialog.locator(':focus').waitFor()
  for (const [name, text] of Object.entries(fields)) await type(field(dialog, name), text)
  for (const name of buttons) await confirmByKeys(dialog, name)
  return dialog
}

/** Presses a dialog's button, after typing the name that a grave plan asks for. */
export async function confirmByKeys(dialog, name) {
  await button(dialog, name).waitFor()
  const [question] = await dialog.getByText(/^Type “.*” to confirm$/).allTextContents()
  if (question) await type(dialog.getByLabel(question), /“(.*)”/.exec(question)[1])
  await press(button(dialog, name))
}

/** Like actByKeys, for an action that the last button ends. */
export async function submitByKeys(scope, ...steps) {
  const dialog = await actByKeys(scope, ...steps)
  await dialog.waitFor({ state: 'detached' })
  await checkFocusKept(dialog.page())
}
