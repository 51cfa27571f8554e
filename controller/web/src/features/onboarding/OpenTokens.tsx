import { api, type Schemas, useList } from '@/api'
import { useCan } from '@/session/permissions'
import { lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { DataTable } from '@/ui/DataTable'
import { Section } from '@/ui/Page'
import { Time } from '@/ui/Time'

export function useJoinTokens(cluster: string) {
  const enabled = useCan(api.listJoinTokens, cluster)
  return useList(api.listJoinTokens, cluster, { whole: true, follows: [cluster], enabled }).data ?? []
}

export const admittedBy = ({ networks, node }: Schemas['JoinToken']) => networks?.join(', ') ?? lastId(node)

/** The join commands with which a host can still get in. */
export function OpenTokens({ cluster }: { cluster: string }) {
  const open = useJoinTokens(cluster).filter(({ state }) => state === 'open')
  if (open.length === 0) return null
  return (
    <Section title="Open join commands" description="Any host that has one of these can join.">
      <DataTable
        label="Open join commands"
        rows={open}
        columns={{
          For: admittedBy,
          'Made by': ({ creator }) => <Actor actor={creator} />,
          Expires: ({ expireTime }) => <Time value={expireTime} />,
          '': (token) => (
            <Action
              operation={api.revokeJoinToken}
              name={token.name}
              knownAs={admittedBy(token)}
              label="Revoke"
              title={`Revoke the join command for ${admittedBy(token)}`}
              description="Nodes that have joined with it stay."
              small
              danger
              doneText="Revoked the join command"
              command={() => ['cluster', 'revoke-token', lastId(token.name), ['-c', lastId(cluster)]]}
            />
          ),
        }}
      />
    </Section>
  )
}
