import type { Schemas } from '@/api'
import type { Word } from '@/text/command'
import { shellQuote } from '@/text/command'
import { splitLines, splitList } from '@/text/format'
import { ancestor, lastId } from '@/text/names'

export const agentRights = {
  restart: {
    label: 'Manage certificates, edit and repair cassandra.yaml, and restart Cassandra',
    flags: ['--mode', 'manage', '--allow', 'edit,repair,restart'],
  },
  manage: { label: 'Manage certificates', flags: ['--mode', 'manage'] },
  observe: { label: 'Only observe', flags: [] },
}

const isAddress = (word: string) => /^[\d.]+$|:/.test(word)

export function splitNames(words: string[]) {
  return { ips: words.filter(isAddress), dns: words.filter((word) => !isAddress(word)) }
}

export function nameFlags({ ips, dns }: { ips: string[]; dns: string[] }): Word[] {
  return [
    ['--ip', ips.join(',')],
    ['--dns', dns.join(',')],
  ]
}

/** Reads one node from each line: its name, then its addresses and DNS names. */
export function parseNodes(text: string | undefined) {
  return splitLines(text)
    .map(splitList)
    .map(([node = '', ...names]) => ({ node, ...splitNames(names) }))
}

/** The same as `csm cluster join-command` prints. On Unix the token goes to standard input, because other users can read arguments. */
export function joinCommand(
  system: Pick<Schemas['Status'], 'agentAddresses' | 'caPin'>,
  { name, node, token, rejoin }: Schemas['JoinToken'],
  rights = 'observe',
  windows = false,
): string {
  const words = [
    ...['csm-agent', 'join', '--start', '--controllers', system.agentAddresses?.join(',') ?? ''],
    ...['--pin', system.caPin ?? '', '--cluster', ancestor(name, 'clusters')],
    ...(node ? ['--node', lastId(node)] : []),
    ...agentRights[windows && rights !== 'observe' ? 'manage' : (rights as keyof typeof agentRights)].flags,
    ...(rejoin ? ['--rejoin'] : []),
  ]
  // cmd and PowerShell have no here-document, and share only double quotes.
  if (windows) return `${[...words, '--token', token ?? ''].map(shellQuote).join(' ').replaceAll("'", '"')}\n`
  return `${words.map(shellQuote).join(' ')} --token - <<'EOF'\n${token}\nEOF\n`
}
