import { Text } from '@mantine/core'
import { api, useList } from '@/api'
import { useCan } from '@/session/permissions'
import { lastId } from '@/text/names'
import { Action, optionalReasonField } from '@/ui/Action'
import { ListTable } from '@/ui/DataTable'
import { Section } from '@/ui/Page'
import { Time } from '@/ui/Time'

export function KeysOfUser({ user }: { user: string }) {
  const enabled = useCan(api.listUserApiKeys, user)
  const keys = useList(api.listUserApiKeys, user, { follows: ['system/apiKeys'], enabled })
  if (!enabled) return null
  return (
    <Section title="API keys">
      <ListTable
        label="API keys"
        list={keys}
        empty={<Text c="dimmed">None</Text>}
        columns={{
          Key: ({ label }) => label,
          Expires: ({ expireTime }) => <Time value={expireTime} />,
          'Last used': ({ lastUseTime }) => (lastUseTime ? <Time value={lastUseTime} /> : 'Never'),
          '': ({ name, label }) => (
            <Action
              operation={api.deleteApiKey}
              name={name}
              label="Revoke the key"
              title={`Revoke the key ${label}`}
              description="It stops working at once, and so do the keys, links and join tokens that were made with it."
              small
              danger
              fields={[optionalReasonField]}
              command={({ reason }) => ['user', 'apikey', 'delete', lastId(name), ['--reason', reason]]}
            />
          ),
        }}
      />
    </Section>
  )
}
