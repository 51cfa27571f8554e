import { endangered } from './plans'

// By the verb at the end of an operation's path. Work that continues in the background is only "started".
const outcomes: Record<string, string> = {
  ':accept': 'Accepted the finding',
  ':approve': 'Approved the request',
  ':deny': 'Denied the request',
  ':disable': 'Disabled NAME',
  ':enable': 'Enabled NAME',
  ':freeze': 'Froze NAME',
  ':issue': 'Issued the certificate',
  ':pause': 'Paused',
  ':renew': 'Requested the renewal of NAME',
  ':resume': 'Resumed',
  ':retire': 'Started to retire the old CA of NAME',
  ':rollback': 'Started the rollback of NAME',
  ':run': 'Started',
  ':suspend': 'Suspended NAME',
  ':unfreeze': 'Lifted the freeze of NAME',
  '/backups': 'Started the backup',
  '/roleBindings': 'Granted the role',
  '/rollouts': 'Started the rollout of NAME',
  '/rotations': 'Started the rotation of NAME',
}

/** What to tell the user after a request has succeeded. `created` is the name that they gave a new resource. */
export function outcomeOf(
  { method, suffix }: { method: string; suffix: string },
  name: string,
  created?: string,
): string {
  const known = outcomes[/[:/]\w+$/.exec(suffix)?.[0] ?? '']
  if (known) return known.replace('NAME', () => endangered(name))
  if (method === 'DELETE') return 'Deleted'
  return created ? `Saved ${created}` : 'The controller accepted your request'
}
