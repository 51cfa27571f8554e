import { capitalize } from '@/text/format'

// Actions that are not NOUN.VERB or NOUN.VERB-OBJECT.
const exceptions: Record<string, string> = {
  'approval.approve-first': 'First approval given',
  'audit-log.position': 'Position of the audit log',
  'audit.fork': 'Audit logs differ',
  'audit.missing': 'Audit events missing',
  'audit.row-missing': 'Audit event missing',
  'backup.record': 'State of a backup',
  'freeze.alarm': 'Alarm about a freeze',
  'finding.digest': 'Digest of findings',
  'migration.roles': 'Database roles set',
  'move.store': 'Change of a store',
  'notification.heartbeat': 'Heartbeat',
}

const terms: Record<string, string> = {
  audit: 'audit log',
  cassandra: 'Cassandra',
  dek: 'data key',
  kek: 'key encryption key',
  vault: 'Vault',
}

const irregular: Record<string, string> = {
  begin: 'begun',
  bind: 'bound',
  cancel: 'cancelled',
  control: 'controlled',
  forget: 'forgotten',
  give: 'given',
  rewrap: 'rewrapped',
  run: 'run',
  send: 'sent',
  set: 'set',
  shred: 'shredded',
  skip: 'skipped',
}

const participleOf = (verb: string) => irregular[verb] ?? `${verb.replace(/e$/, '').replace(/(?<![aeo])y$/, 'i')}ed`

const spell = (code: string) =>
  code
    .split('-')
    .map((word) => terms[word] ?? (/^(acme|api|ca|crl|hsm)$/.test(word) ? word.toUpperCase() : word))
    .join(' ')

/** An event's action in words: "user.add-factor" is "User: factor added". An action without success is only an attempt. */
export function eventTitle({ action, result }: { action: string; result?: string }): string {
  const parts = /^([a-z-]+)\.([a-z]+)(?:-(aside|back|on|up)|-([a-z-]+))?$/.exec(action)
  if (!parts || exceptions[action]) return exceptions[action] ?? action
  const [, noun = '', verb = '', particle = '', object = ''] = parts
  const subject = capitalize(spell(noun))
  if (verb === 'login') return `${subject} login`
  const namesFailure = /^(deny|fail|refuse|repeat|reuse)$/.test(verb)
  if (result !== 'ok' && !namesFailure) return `${subject}: attempt to ${verb} ${particle}${spell(object)}`.trim()
  return `${subject}${object && `: ${spell(object)}`} ${participleOf(verb)} ${particle}`.trim()
}

/** The action that has the typed text as its title, or else that text. */
export function actionOf(typed: string | undefined, actions: string[]) {
  const titles = (action: string) => ['ok', 'refused'].map((result) => eventTitle({ action, result }).toLowerCase())
  return actions.find((action) => titles(action).includes(typed?.trim().toLowerCase() ?? '')) ?? typed
}
