import { Group, Stack, Text, Title } from '@mantine/core'
import {
  BellOff,
  Hourglass,
  LockOpen,
  type LucideIcon,
  PowerOff,
  RefreshCw,
  ShieldAlert,
  ShieldCheck,
  ShieldQuestion,
  Siren,
  Snowflake,
} from 'lucide-react'
import { api } from '@/api'
import { useTenant } from '@/app/location'
import { ConnectApplication } from '@/features/applications/ConnectApplication'
import type { Cause } from '@/features/overview/causes'
import { Advice, Others } from '@/features/overview/NextSteps'
import { useHolds } from '@/session/permissions'
import { lastId } from '@/text/names'
import { NameLink } from '@/ui/NameLink'
import { RemedyButton } from '@/ui/remedy/RemedyButton'
import { Time } from '@/ui/Time'
import classes from './Cluster.module.css'
import { describeNodes, describeWork, type Summary, type Verdict, verdictOf } from './summary'

const icons: Partial<Record<Verdict['state'], LucideIcon>> = {
  secured: ShieldCheck,
  sound: ShieldCheck,
  open: LockOpen,
  reopened: Siren,
  stopped: PowerOff,
  frozen: Snowflake,
  waiting: Hourglass,
  changing: RefreshCw,
  critical: ShieldAlert,
  'at-risk': ShieldAlert,
  attention: ShieldAlert,
}

interface Props {
  summary?: Summary
  /** The findings behind the verdict. */
  cause?: Cause
  /** A running change below has the next button. */
  busy: boolean
  /** The guide below has the button for the remedy. */
  guided: boolean
}

/** The answer to "is this cluster fine?", and the one thing to do about it. */
export function ClusterVerdict({ summary, cause, busy, guided }: Props) {
  const { state, title, text, tone } = verdictOf(summary)
  const tenant = useTenant()
  const Icon = icons[state] ?? ShieldQuestion
  const [finding, ...others] = cause?.findings ?? []
  return (
    <section className={classes.verdict} data-tone={tone} aria-label="Verdict">
      <div className={classes.answer}>
        <Icon />
        <Stack gap={4}>
          <div role="status">
            <Title order={2}>{title}</Title>
            <Text size="md">{text}</Text>
          </div>
          {finding && state !== 'waiting' && (
            <Advice finding={finding} consequences={cause?.consequences} said={text} />
          )}
          <Others findings={others} />
        </Stack>
        {finding && !busy && !guided && <RemedyButton primary command={finding.command} />}
        {summary && (
          <ConnectApplication tenant={tenant} cluster={summary.cluster} hidden={busy || state !== 'secured'} />
        )}
      </div>
      {!!summary?.nodes && <Figures summary={summary} />}
    </section>
  )
}

function Figures({ summary }: { summary: Summary }) {
  const { nodes, verified, nextExpiry, nextExpiryNode, authorities, unpaged, work } = summary
  const tenant = useTenant()
  const seesChannels = useHolds(tenant)(api.listTenantChannels)
  const served = authorities?.length ? ` (CA ${authorities.map(lastId).join(' and ')})` : ''
  return (
    <Group className={classes.figures} gap="4px 1.75rem">
      <span>{describeNodes(summary)}</span>
      <span>
        Certificates proved on {verified} of {nodes}
        {served}
      </span>
      {nextExpiryNode && (
        <span>
          Next expiry <Time value={nextExpiry} /> on {lastId(nextExpiryNode)}
        </span>
      )}
      {work && <span>In progress: {describeWork(summary)}</span>}
      {unpaged && (
        <span data-tone="warn">
          <BellOff size={15} /> Alerts are not set up, or no channel works.{' '}
          {seesChannels && <NameLink name={`${tenant}/channels`}>Add a channel</NameLink>}
        </span>
      )}
    </Group>
  )
}
