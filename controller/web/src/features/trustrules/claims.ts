import { splitLines } from '@/text/format'

/** Reads NAME=VALUE lines, also with the spaces that the table prints. The controller refuses a line without a value. */
export function claimsOf(text?: string): Record<string, string[]> {
  const claims = new Map<string, string[]>()
  for (const line of splitLines(text)) {
    const [before = '', ...after] = line.split('=')
    const name = before.trim()
    claims.set(name, [...(claims.get(name) ?? []), after.join('=').trim()])
  }
  return Object.fromEntries(claims)
}

/** One line for each value, in the form that claimsOf reads. */
export function linesOf(claims: Record<string, string[] | null>): string[] {
  return Object.entries(claims).flatMap(([name, values]) => values?.map((value) => `${name}=${value}`) ?? [])
}
