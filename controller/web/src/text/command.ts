import { ancestor, lastId } from './names'

/** A word of a csm command, or a flag with its value. A flag without a value is left out. */
export type Word = string | [flag: string, value: string | number | boolean | undefined]

/** Separates two commands. */
export const andThen: Word = ['&&', true]

/** Quotes a word for a POSIX shell, so that a name or reason stays text when the command is pasted. */
export function shellQuote(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
}

/** The csm command for an action on the named resource. It names the tenant unless that is the default one. */
export function csmCommand(name: string, words: Word[]): string {
  const end = words.indexOf(andThen)
  if (end >= 0) return `${csmCommand(name, words.slice(0, end))} &&\n${csmCommand(name, words.slice(end + 1))}`

  const tenant = lastId(ancestor(name, 'tenants'))
  const all: Word[] = [...words, ['-T', tenant !== 'default' && tenant !== '-' && tenant]]
  return ['csm', ...all.flatMap(expand).map(shellQuote)].join(' ')
}

function expand(word: Word): string[] {
  if (typeof word === 'string') return [word]
  const [flag, value] = word
  if (value === true) return [flag]
  return value === undefined || value === false || value === '' ? [] : [flag, String(value)]
}

/** The command for a request that csm's own flags cannot express in one line. */
export function apiCommand(path: string, body: object): Word[] {
  return ['api', 'POST', `/v1/${path}`, ['-d', JSON.stringify(body)]]
}
