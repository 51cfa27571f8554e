import { KeyRound } from 'lucide-react'
import { api, useList } from '@/api'
import { describeScope } from '@/features/roles/Bindings'
import { useCan } from '@/session/permissions'
import { lastId } from '@/text/names'
import { Actor } from '@/ui/Actor'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { Section } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'

/** Every account with the roles that it has directly or through a group. */
export function EffectiveRoles() {
  const enabled = useCan(api.listEffectiveRoles, '')
  const accounts = useList(api.listEffectiveRoles, '', { enabled })
  if (!enabled) return null
  return (
    <Section title="Effective roles">
      <ListTable
        label="Effective roles"
        list={accounts}
        empty={<Empty icon={KeyRound} title="No account has a role" />}
        columns={{
          Account: ({ name }) => <Actor actor={name} />,
          State: ({ state }) => <Status state={state} />,
          Roles: ({ name, bindings }) =>
            bindings?.length
              ? bindings.map(({ subject, role, scope, expireTime }) => (
                  <div key={`${subject} ${role} ${scope}`}>
                    {describeScope(scope)}: {lastId(role)}
                    {subject !== name && `, through ${subject}`}
                    {expireTime && (
                      <>
                        , expires <Time value={expireTime} />
                      </>
                    )}
                  </div>
                ))
              : 'None',
        }}
      />
    </Section>
  )
}
