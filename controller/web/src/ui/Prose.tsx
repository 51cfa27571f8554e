import { Link } from '@tanstack/react-router'
import { createElement, Fragment } from 'react'
import { useScreenName } from '@/app/location'
import { capitalize } from '@/text/format'
import { ancestor, lastId } from '@/text/names'
import { NameLink } from './NameLink'
import { Note } from './Page'
import classes from './ui.module.css'

const markup = /(`[^`]+`|\bdocs\/[\w/-]+\.md(?:#[\w-]+)?|(?<![\w/])tenants\/[\w.-]+(?:\/[A-Za-z]+\/[\w.-]*\w)+)/

/** A message from the controller. Commands in backquotes become code. Paths of the manual and full names become links. */
export function Prose({ text, about }: { text: string; about?: string }) {
  const screen = useScreenName()
  const subject = about ?? lastId(ancestor(screen, 'clusters'))
  // A first word with a digit or punctuation is a name, whose case matters. So are csm, and the name that the text is about.
  const sentence = /^(?!csm )[a-z]+(,|:? )/.test(text) && !text.startsWith(`${subject} `) ? capitalize(text) : text
  return createElement(
    Fragment,
    null,
    ...sentence.split(markup).map((part, i) => (i % 2 ? marked(part, screen) : part)),
  )
}

function marked(part: string, screen: string) {
  if (part.startsWith('`')) return <code className={classes.inlineCode}>{part.slice(1, -1)}</code>
  if (part.startsWith('tenants/')) {
    // A short name would hide that it belongs to another tenant.
    return (
      <NameLink name={part}>{ancestor(part, 'tenants') === ancestor(screen, 'tenants') ? undefined : part}</NameLink>
    )
  }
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
