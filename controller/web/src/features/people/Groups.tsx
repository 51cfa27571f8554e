import { Users } from 'lucide-react'
import { api, useList } from '@/api'
import { useCan } from '@/session/permissions'
import { actorName, lastId, subjectOf } from '@/text/names'
import { Action } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { Section } from '@/ui/Page'
import { useGroups, useUsers } from '@/ui/pick'

export function Groups() {
  const enabled = useCan(api.listGroups, '')
  const groups = useList(api.listGroups, '', { enabled })
  if (!enabled) return null
  const addMember = (
    <Action
      operation={api.updateGroup}
      name="system/groups/-"
      nameOf={({ group }) => `system/groups/${group}`}
      label="Add a member"
      small
      description="A group exists while it has members."
      fields={[
        { key: 'group', label: 'Group', pick: useGroups, required: true, half: true },
        { key: 'member', label: 'User', pick: useUsers, required: true, half: true },
      ]}
      body={({ member = '' }) => ({ add: [subjectOf(member)] })}
      command={({ group = 'GROUP', member = 'USER' }) => ['user', 'group', 'add', group, member]}
    />
  )
  return (
    <Section title="Local groups" actions={addMember}>
      <ListTable
        label="Local groups"
        list={groups}
        empty={
          <Empty
            icon={Users}
            title="No local groups"
            hint="Groups of a directory need no entry here. Grant them roles directly."
          />
        }
        columns={{
          Group: ({ name }) => lastId(name),
          Members: ({ members }) => <Actor actor={members} />,
          '': ({ name, members }) => (
            <Action
              operation={api.updateGroup}
              name={name}
              label="Remove a member"
              small
              danger
              fields={[
                {
                  key: 'member',
                  label: 'Member',
                  required: true,
                  choices: Object.fromEntries((members ?? []).map((member) => [member, actorName(member)])),
                },
              ]}
              body={({ member = '' }) => ({ remove: [member] })}
              command={({ member = '' }) => ['user', 'group', 'remove', lastId(name), member]}
            />
          ),
        }}
      />
    </Section>
  )
}
