import { Button, Stack, Text } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { CircleAlert, CircleCheck, Clock, Info, TriangleAlert } from 'lucide-react'
import type { ReactNode } from 'react'
import { Problem } from '@/api'
import { can } from '@/session/permissions'
import { useUser } from '@/session/session'
import { FirstFew } from './FirstFew'
import { Fold } from './Fold'
import { NameLink } from './NameLink'
import { Note } from './Page'
import { Prose } from './Prose'
import { RemedyButton } from './remedy/RemedyButton'
import { type Command, remedyOf } from './remedy/remedies'
import { ScreenButton } from './remedy/ScreenButton'
import { type Tone, toneOf } from './Status'
import classes from './ui.module.css'

const icons = { ok: CircleCheck, busy: Clock, warn: TriangleAlert, bad: CircleAlert, idle: Info }

interface NoticeProps {
  tone: Tone
  title: ReactNode
  role?: 'alert' | 'status'
  children?: ReactNode
}

export function Notice({ tone, title, role, children }: NoticeProps) {
  const Icon = icons[tone]
  return (
    <div className={classes.notice} data-tone={tone} role={role}>
      <Icon size={18} />
      <Stack gap={2}>
        <Text fw={550}>{title}</Text>
        {children}
      </Stack>
    </div>
  )
}

/** What failed, what to do next, and where the manual explains it. */
export function ProblemNotice({ error, onRetry }: { error: Error; onRetry?: () => unknown }) {
  const problem = error instanceof Problem ? error : undefined
  const text = problem?.remedy && (
    <Text>
      <Prose text={problem.remedy} />
    </Text>
  )
  // Where a screen's resource is missing, the remedy is a command that lists or creates it. The screen's links do that.
  const remedy = text && onRetry && problem?.status === 404 ? <Fold title="Details">{text}</Fold> : text
  if (problem?.approval) {
    return (
      <Notice tone="busy" role="status" title="A second person must approve this">
        <Text>
          <NameLink name={problem.approval}>Follow the approval</NameLink>, and complete the request there.
        </Text>
      </Notice>
    )
  }
  return (
    <Notice tone="bad" role="alert" title={<Prose text={error.message} />}>
      {problem?.command.operation ? <RemedyButton command={problem.command} otherwise={remedy} /> : remedy}
      {problem?.remedy && <ScreenButton reason={problem.reason} />}
      {problem?.requestId && (
        <Note>
          <Link to="/manual" search={{ q: problem.reason }}>
            Look up “{problem.reason}” in the manual
          </Link>{' '}
          · Request {problem.requestId}
        </Note>
      )}
      {onRetry && (!problem || problem.temporary) && (
        <Button variant="default" size="xs" mt={6} w="fit-content" onClick={() => onRetry()}>
          Try again
        </Button>
      )}
    </Notice>
  )
}

/** The common part of the API's conditions, gates, risks and obstacles. */
export interface Finding {
  message: string
  remedy?: string
  /** Takes the place of a remedy that names commands. */
  screenRemedy?: string
  /** With it, the remedy gets a button. */
  command?: Command
  severity?: string
}

/** Lists findings with their remedies. Those without a severity get the given tone. */
export function Findings({ findings, tone = 'warn' }: { findings: Finding[] | null | undefined; tone?: Tone }) {
  const distinct = new Map(findings?.map((finding) => [finding.message, finding]))
  if (distinct.size === 0) return null
  const rank = ({ severity }: Finding) => ['warn', 'bad'].indexOf(severity ? toneOf(severity) : tone)
  const worstFirst = [...distinct.values()].sort((a, b) => rank(b) - rank(a))
  return (
    <FirstFew>
      {worstFirst.map((finding) => (
        <Notice
          key={finding.message}
          tone={finding.severity ? toneOf(finding.severity) : tone}
          title={<Prose text={finding.message} />}
        >
          <Remedy {...finding} />
        </Notice>
      ))}
    </FirstFew>
  )
}

/** Where a button carries the remedy out, its commands are only a detail. */
function Remedy({ remedy, screenRemedy = remedy, command }: Finding) {
  const user = useUser()
  const button = remedyOf(command, '')
  const isCarriedOut = !!button && button.operation.method !== 'GET' && can(user, button.operation, button.name)
  const text = screenRemedy && (
    <Text>
      <Prose text={screenRemedy} />
    </Text>
  )
  return (
    <>
      {!isCarriedOut && text}
      <RemedyButton command={command} />
      {isCarriedOut && text && <Fold title="Details">{text}</Fold>}
    </>
  )
}
