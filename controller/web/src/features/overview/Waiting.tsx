import { Button, Group, Text } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { FirstFew } from '@/ui/FirstFew'
import { Note, Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Time } from '@/ui/Time'
import { useWaiting } from './useWaiting'

export function Waiting() {
  const { tasks, error } = useWaiting()
  if (tasks.length === 0 && !error) return null
  return (
    <Section title="Waiting for you" description={error && `This list may be incomplete: ${error.message}`}>
      <FirstFew>
        {tasks.map(({ screen, title, detail, verb, since }) => (
          <Group key={screen + title + detail} justify="space-between" wrap="nowrap">
            <div style={{ minWidth: 0 }}>
              <Text fw={550}>{title}</Text>
              <Note>
                <Prose text={detail} />
                {since && ' · '}
                <Time value={since} />
              </Note>
            </div>
            {verb && (
              <Button component={Link} to={`/${screen}`} size="xs" flex="none" aria-label={`${verb}: ${title}`}>
                {verb}
              </Button>
            )}
          </Group>
        ))}
      </FirstFew>
    </Section>
  )
}
