import { Link } from '@tanstack/react-router'
import { createElement, Fragment } from 'react'
import { capitalize } from '@/text/format'
import { Note } from './Page'
import classes from './ui.module.css'

const markup = /(`[^`]+`|\bdocs\/[\w/-]+\.md(?:#[\w-]+)?)/

/** A message from the controller. Commands in backquotes become code, and paths of the manual become links. */
export function Prose({ text, about }: { text: string; about?: string }) {
  // A first word with a digit or punctuation is a name, whose case matters. So are csm, and the name that the text is about.
  const sentence = /^(?!csm )[a-z]+(,|:? )/.test(text) && !text.startsWith(`${about} `) ? capitalize(text) : text
  return createElement(Fragment, null, ...sentence.split(markup).map((part, i) => (i % 2 ? marked(part) : part)))
}

function marked(part: string) {
  if (part.startsWith('`')) return <code className={classes.inlineCode}>{part.slice(1, -1)}</code>
  const [page = '', hash] = part.slice('docs/'.length).split(/\.md#?/)
  return (
    <Link to={`/manual/${page}`} hash={hash}>
      {page.startsWith('runbooks/') ? 'the runbook' : 'the manual'}
    </Link>
  )
}

/** A controller's message below a state, if there is one. */
export function Detail({ text }: { text?: string }) {
  return text ? (
    <Note>
      <Prose text={text} />
    </Note>
  ) : null
}
