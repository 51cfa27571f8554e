import { List, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { api } from '@/api'
import { diagnosisOptions } from '@/session/diagnosis'
import { useHolds } from '@/session/permissions'
import { capitalize } from '@/text/format'
import { Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'

/** What `csm doctor` lists for production, apart from the channel, which is a step of the checklist. */
export function Lacks({ tenant }: { tenant: string }) {
  const { data } = useQuery({ ...diagnosisOptions(tenant), enabled: useHolds(tenant)(api.getDiagnosis) })
  const lacks = data?.lacks?.filter(({ code }) => code !== 'no-channel')
  if (!lacks?.length) return null

  return (
    <Section title="Production still lacks">
      <List spacing="xs">
        {lacks.map(({ message, next = '', command }) => (
          <List.Item key={message}>
            {capitalize(message)}
            <Text c="dimmed">
              <Prose text={command ? `Run \`${next}\`` : capitalize(next)} />
            </Text>
          </List.Item>
        ))}
      </List>
    </Section>
  )
}
