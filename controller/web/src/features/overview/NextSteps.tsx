import { Box, Button, Group, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import type { Schemas } from '@/api'
import { useTenant } from '@/app/location'
import { groupBy } from '@/text/format'
import { CodeBlock } from '@/ui/CodeBlock'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { RemedyButton } from '@/ui/remedy/RemedyButton'
import { Status } from '@/ui/Status'
import { type Diagnosis, diagnosisOptions, kindOf } from './diagnosis'

type Finding = Schemas['DoctorFinding']

/** The findings of `csm doctor`, worst first. */
export function NextSteps({ findings, omitted }: Pick<Diagnosis, 'findings' | 'omitted'>) {
  const all = findings ?? []
  const byIdentity = new Map(all.map((finding) => [`${finding.resource} ${finding.type}`, finding]))
  // A critical finding keeps its own place. So does each one of a brief diagnosis, which stands for others too.
  const causeOf = ({ resource, causedBy, severity }: Finding) =>
    causedBy && severity !== 'critical' && !omitted ? byIdentity.get(`${resource} ${causedBy}`) : undefined
  return (
    <Section title="What to do next" description="The most urgent comes first.">
      <Some
        items={groupBy(
          all.filter((finding) => !causeOf(finding)),
          kindOf,
        )}
      >
        {([kind, [first, ...others]]) => {
          const unread = omitted?.find((entry) => kindOf(entry) === kind)?.count
          return (
            <Step key={kind} finding={first}>
              {all
                .filter((finding) => causeOf(finding) === first)
                .map(({ message }) => (
                  <Text key={message} c="dimmed">
                    <Prose text={`As a result, ${message}`} />
                  </Text>
                ))}
              <Folded count={unread ?? others.length}>
                {unread ? <Omitted kind={kind} /> : <Steps findings={others} />}
              </Folded>
            </Step>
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

/** Renders its children only while it is open. */
function Folded({ count, children }: { count: number; children: ReactNode }) {
  const [open, setOpen] = useState(false)
  if (count === 0) return null
  return (
    <details open={open} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{count.toLocaleString('en')} more of this kind</summary>
      <Box mt="xs" mah={480} tabIndex={0} style={{ overflowY: 'auto' }}>
        {open && children}
      </Box>
    </details>
  )
}

function Omitted({ kind }: { kind: string }) {
  const whole = useQuery(diagnosisOptions(useTenant(), {}))
  return (
    <Loaded query={whole}>
      {({ findings }) => <Steps findings={findings?.filter((finding) => kindOf(finding) === kind).slice(1) ?? []} />}
    </Loaded>
  )
}

function Steps({ findings }: { findings: Finding[] }) {
  return (
    <Some items={findings}>{(finding) => <Step key={finding.resource + finding.message} finding={finding} />}</Some>
  )
}

function Step({ finding, children }: { finding: Finding; children?: ReactNode }) {
  const { severity, resource, subject, message, next, command, runbook } = finding
  const page = runbook && /\/docs\/(.*)\.md/.exec(runbook)?.[1]
  return (
    <Stack gap={6}>
      <Group gap="xs">
        <Status state={severity} />
        <b>{resource ? <NameLink name={resource}>{subject}</NameLink> : subject}</b>
        {page && (
          <Link to={`/manual/${page}`} style={{ marginLeft: 'auto' }}>
            Runbook
          </Link>
        )}
      </Group>
      <Text>
        <Prose text={message} />
      </Text>
      <RemedyButton command={command} text={next} resource={resource} />
      {next &&
        (next.startsWith('csm') ? (
          <CodeBlock code={next} />
        ) : (
          <Text c="dimmed">
            <Prose text={next} />
          </Text>
        ))}
      {children}
    </Stack>
  )
}
