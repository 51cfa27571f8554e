import { Button, Group, Stack } from '@mantine/core'
import { FlaskConical } from 'lucide-react'
import { call, type Operation, type Schemas } from '@/api'
import { useSend } from '@/api/useSend'
import { useCan } from '@/session/permissions'
import { count, groupBy, someOf } from '@/text/format'
import { commonName } from '@/text/names'
import { Findings, Notice, ProblemNotice } from '@/ui/Notice'
import { Note } from '@/ui/Page'

interface Props {
  operation: Operation<'testTemplate' | 'testPolicy'>
  name: string
  text: string
}

/** Tries an unsaved text on issued certificates. The result goes when the text changes. */
export function TestRule({ operation, name, text }: Props) {
  const test = useSend({ mutationFn: (text: string) => call(operation, name, { body: { text } }) })
  if (!useCan(operation, name)) return null
  const current = test.variables === text
  return (
    <Stack gap="xs" mt="xs">
      <Group gap="xs">
        <Button
          variant="default"
          size="xs"
          leftSection={<FlaskConical size={14} />}
          loading={test.isPending}
          onClick={() => test.send(text)}
        >
          Test
        </Button>
        <Note>Tries the text on the valid certificates, and changes nothing.</Note>
      </Group>
      {current && test.error && <ProblemNotice error={test.error} />}
      {current && test.data && <Result {...test.data} />}
    </Stack>
  )
}

function Result({ allowed, refused, partial, items }: Schemas['Tested']) {
  if (allowed + refused === 0)
    return <Notice tone="idle" role="status" title="The text is valid. There is no certificate to try it on." />
  const causes = groupBy(items?.filter((item) => !item.allowed) ?? [], ({ message }) => message ?? 'refused')
  return (
    <>
      <Notice
        tone={refused || partial ? 'warn' : 'ok'}
        role="status"
        title={`Tried on ${count(allowed + refused, 'certificate')}: ${refused || 'none'} would be refused${partial ? '. Older ones were not tried.' : ''}`}
      />
      <Findings
        tone="idle"
        findings={causes.map(([message, members]) => ({
          message,
          remedy: `For ${someOf(members.map(({ subject }) => commonName(subject)))}`,
        }))}
      />
    </>
  )
}
