import { splitList } from '@/text/format'

/** Reads lines like ROLE=KEYSPACE,KEYSPACE, as csm does. A role's name may contain "=", and a keyspace's may not. */
export function parseGrants(lines: string[]) {
  return lines.map((line) => {
    const at = line.lastIndexOf('=')
    const keyspaces = splitList(line.slice(at + 1))
    if (at < 1 || keyspaces.length === 0) throw new Error(`grants: write “${line}” like orders=shop,billing`)
    return { role: line.slice(0, at).trim(), keyspaces }
  })
}
