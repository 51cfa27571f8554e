import { Text } from '@mantine/core'
import { ShieldAlert, ShieldCheck } from 'lucide-react'
import type { Diagnosis } from '@/session/diagnosis'
import { count } from '@/text/format'
import { Time } from '@/ui/Time'
import type { Cause } from './causes'
import classes from './Verdict.module.css'

/** The answer to "is everything all right?", with the figures behind it. */
export function Verdict({ diagnosis, causes }: { diagnosis: Diagnosis; causes: Cause[] }) {
  const { nodes, connectedNodes, firstExpiry, outdated } = diagnosis
  const countOf = (severity: string) => causes.filter(({ findings }) => findings[0].severity === severity).length
  const [critical, warnings] = [countOf('critical'), countOf('warning')]
  const undecided = diagnosis.clusters?.find(({ safety }) => safety?.level === 'unknown')?.safety
  const tone = critical ? 'bad' : warnings ? 'warn' : nodes === 0 || undecided || outdated ? 'idle' : 'ok'
  const Icon = tone === 'ok' ? ShieldCheck : ShieldAlert
  const counts = [critical && count(critical, 'critical problem'), warnings && count(warnings, 'warning')].filter(
    Boolean,
  )
  return (
    <div className={classes.verdict} data-tone={tone}>
      <div className={classes.answer}>
        <Icon size={48} />
        <div role="status">
          <Text size="xl" fw={620} lts="-0.01em" lh={1.3}>
            {
              {
                idle: undecided || outdated ? 'Not everything is known' : 'No nodes to watch yet',
                ok: 'Everything is all right',
                warn: 'Something needs a look',
                bad: 'Act now',
              }[tone]
            }
          </Text>
          <Text c="dimmed">{counts.join(' and ') || undecided?.text || 'No check has found a problem.'}</Text>
        </div>
      </div>
      <dl className={classes.figures}>
        <div>
          <dt>Agents connected</dt>
          <dd>
            {outdated ? 'unknown' : connectedNodes.toLocaleString('en')} <small>of {nodes.toLocaleString('en')}</small>
          </dd>
        </div>
        {firstExpiry && (
          <div>
            <dt>First node expiry</dt>
            <dd>
              <Time value={firstExpiry} />
            </dd>
          </div>
        )}
      </dl>
    </div>
  )
}
