import { diffLines } from 'diff'
import { createElement } from 'react'
import classes from './ui.module.css'

/** The lines that differ between two texts, among those that do not. */
export function Diff({ before, after }: { before: string; after: string }) {
  const blocks = diffLines(`${before.trimEnd()}\n`.trimStart(), `${after.trimEnd()}\n`.trimStart()).map((change) => {
    const lines = (sign: string) => change.value.replace(/\n$/, '').replace(/^/gm, `${sign} `)
    if (change.added) return createElement('ins', { 'data-tone': 'ok' }, lines('+'))
    if (change.removed) return createElement('del', { 'data-tone': 'bad' }, lines('-'))
    return createElement('span', null, lines(' '))
  })
  return createElement('pre', { className: classes.diff }, ...blocks)
}
