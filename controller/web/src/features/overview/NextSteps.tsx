import { Button, Group, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import { useTenant } from '@/app/location'
import { type Diagnosis, diagnosisOptions } from '@/session/diagnosis'
import { groupBy } from '@/text/format'
import { lastId } from '@/text/names'
import { CodeBlock } from '@/ui/CodeBlock'
import { Fold } from '@/ui/Fold'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { RemedyButton } from '@/ui/remedy/RemedyButton'
import { remedyOf } from '@/ui/remedy/remedies'
import { Status } from '@/ui/Status'
import { type Cause, type Finding, kindOf } from './causes'

/** The findings of `csm doctor`, one card for each cause, worst first. */
export function NextSteps({ causes, omitted }: { causes: Cause[]; omitted?: Diagnosis['omitted'] }) {
  if (causes.length === 0) return null
  return (
    <Section title="What to do next">
      <Some items={causes}>
        {({ kind, findings: [first, ...others], consequences }) => {
          const unread = omitted?.find((entry) => kindOf(entry) === kind)?.count
          return (
            <Card key={kind} finding={first} consequences={consequences}>
              {unread ? (
                <More count={unread}>
                  <Omitted kind={kind} />
                </More>
              ) : (
                <Others findings={others} />
              )}
            </Card>
          )
        }}
      </Some>
    </Section>
  )
}

function Some<Item>({ items, children }: { items: Item[]; children: (item: Item) => ReactNode }) {
  const [shown, setShown] = useState(4)
  return (
    <Stack gap="lg">
      {items.slice(0, shown).map(children)}
      {items.length > shown && (
        <Button variant="default" size="xs" mx="auto" onClick={() => setShown(shown + 20)}>
          Show more ({(items.length - shown).toLocaleString('en')} left)
        </Button>
      )}
    </Stack>
  )
}

function More({ count, children }: { count: number; children: ReactNode }) {
  return count > 0 && <Fold title={`${count.toLocaleString('en')} more of this kind`}>{children}</Fold>
}

export function Others({ findings }: { findings: Finding[] }) {
  return (
    <More count={findings.length}>
      <Cards findings={findings} />
    </More>
  )
}

function Omitted({ kind }: { kind: string }) {
  const whole = useQuery(diagnosisOptions(useTenant(), {}))
  return (
    <Loaded query={whole}>
      {({ findings }) => <Cards findings={findings?.filter((finding) => kindOf(finding) === kind).slice(1) ?? []} />}
    </Loaded>
  )
}

function Cards({ findings }: { findings: Finding[] }) {
  return (
    <Some items={findings}>{(finding) => <Card key={finding.resource + finding.message} finding={finding} />}</Some>
  )
}

function Card({
  finding,
  consequences,
  children,
}: {
  finding: Finding
  consequences?: Finding[]
  children?: ReactNode
}) {
  const { severity, resource, subject, headline, message, command } = finding
  return (
    <Stack gap={6}>
      <Group gap="xs">
        <Status state={severity} />
        <b>{resource ? <NameLink name={resource}>{subject}</NameLink> : subject}</b>
      </Group>
      <Text>
        <Prose text={headline ?? message} about={lastId(resource ?? '')} />
      </Text>
      <RemedyButton command={command} />
      <Advice finding={finding} consequences={consequences} said={headline ?? message} />
      {children}
    </Stack>
  )
}

interface AdviceProps {
  finding: Finding
  consequences?: Finding[]
  /** The text that the reader has already seen. */
  said: string
}

/** What a person must do by hand, and in a fold all that a button makes unnecessary. */
export function Advice({ finding, consequences = [], said }: AdviceProps) {
  const { subject, message, next, command, runbook, waitsFor } = finding
  const remedy = remedyOf(command, useTenant())
  const byHand = !remedy || (remedy.operation.method === 'GET' && !waitsFor)
  const page = runbook && /\/docs\/(.*)\.md/.exec(runbook)?.[1]

  const isCommand = next === command?.line
  const advice =
    next &&
    (isCommand ? (
      <CodeBlock code={next} />
    ) : (
      <Text c="dimmed">
        <Prose text={next} />
      </Text>
    ))
  const shown = byHand && !(remedy && isCommand)
  const relation = finding.type === 'cluster-unsafe' ? 'Because of' : 'As a result,'
  const details = [
    !said.includes(message) && <Line key="message" subject={subject} text={message} />,
    ...groupBy(consequences, kindOf).map(([kind, [first, ...others]]) => (
      <Line
        key={kind}
        subject={`${relation} ${first.subject}${others.length > 0 ? ` and ${others.length} more` : ''}`}
        text={first.message}
      />
    )),
    !shown && advice && <div key="advice">{advice}</div>,
    page && (
      <Link key="runbook" to={`/manual/${page}`}>
        Runbook
      </Link>
    ),
  ].filter(Boolean)

  return (
    <>
      {shown && advice}
      {details.length > 0 && <Fold title="Details">{details}</Fold>}
    </>
  )
}

function Line({ subject, text }: { subject?: string; text: string }) {
  return (
    <Text c="dimmed">
      {subject && <b>{subject}: </b>}
      <Prose text={text} about={subject?.split(/[ /]/).at(-1)} />
    </Text>
  )
}
