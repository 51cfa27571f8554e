import { Button, Group, Stack, Text } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import type { Schemas } from '@/api'
import { CodeBlock } from '@/ui/CodeBlock'
import { NameLink } from '@/ui/NameLink'
import { Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Status } from '@/ui/Status'

type Finding = Schemas['DoctorFinding']

/** The findings of `csm doctor`, worst first. */
export function NextSteps({ findings }: { findings: Finding[] }) {
  const [shown, setShown] = useState(4)
  return (
    <Section title="What to do next" description="The most urgent comes first.">
      <Stack gap="lg">
        {findings.slice(0, shown).map((finding) => (
          <Step key={`${finding.code} ${finding.resource} ${finding.message}`} finding={finding} />
        ))}
        {findings.length > shown && (
          <Button variant="default" size="xs" mx="auto" onClick={() => setShown(shown + 20)}>
            Show more ({findings.length - shown} left)
          </Button>
        )}
      </Stack>
    </Section>
  )
}

function Step({ finding: { severity, resource, subject, message, next, runbook } }: { finding: Finding }) {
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
      {next &&
        (next.startsWith('csm') ? (
          <CodeBlock code={next} />
        ) : (
          <Text c="dimmed">
            <Prose text={next} />
          </Text>
        ))}
    </Stack>
  )
}
