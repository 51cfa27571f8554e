import { Group } from '@mantine/core'
import { useNavigate } from '@tanstack/react-router'
import type { Schemas } from '@/api'
import { api, call } from '@/api'
import { JoinCommands, rightsField } from '@/features/onboarding/JoinCommands'
import { nameFlags, splitNames } from '@/features/onboarding/join'
import type { Word } from '@/text/command'
import { capitalize, splitList } from '@/text/format'
import { ancestor, lastId, shortName } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { BulkAction } from '@/ui/BulkAction'
import type { Field, Values } from '@/ui/Fields'
import type { Node } from './summary'

const namesField: Field = { key: 'names', label: 'Addresses and DNS names', type: 'list', required: true }
const namesIn = ({ names }: Values) => splitNames(splitList(names))
const namesText = ({ names }: Node) => [...(names.ips ?? []), ...(names.dns ?? [])].join('\n')

/** Each report of the agent changes the node's ETag. Only a change of the names is a conflict. */
async function etagForNames(shown: Node) {
  const current = await call(api.getNode, shown.name)
  return namesText(current) === namesText(shown) ? current.etag : shown.etag
}

/** What an operator does when a host is lost, rebuilt or decommissioned. */
export function NodeActions({ node }: { node: Node }) {
  const navigate = useNavigate()
  const { name, state } = node
  const joined = state === 'active' || state === 'suspended'
  const command = (verb: string, { reason }: Values, ...flags: Word[]): Word[] => [
    'node',
    verb,
    shortName(name),
    ...flags,
    ['--reason', reason],
  ]
  const dialog = (label: string) => ({ name, label, small: true, title: `${label}: ${shortName(name)}` })
  const simple = (verb: string) => ({
    ...dialog(capitalize(verb)),
    fields: [reasonField],
    body: ({ reason }: Values) => ({ reason }),
    command: (values: Values) => command(verb, values),
  })
  return (
    <Group gap="xs" mt="md">
      <Action
        {...dialog('Edit the names')}
        operation={api.setNodeNames}
        confirmLabel="Save"
        hidden={state === 'revoked'}
        description="They apply to the next certificate."
        edits={node}
        etagOf={() => etagForNames(node)}
        fields={[{ ...namesField, initial: namesText(node) }]}
        body={namesIn}
        command={(values) => command('set-names', values, ...nameFlags(namesIn(values)))}
      />
      <Action
        {...simple('suspend')}
        operation={api.suspendNode}
        hidden={state !== 'active'}
        description="The agent is refused until you resume it. Cassandra keeps running."
      />
      <Action
        {...dialog('Resume')}
        operation={api.resumeNode}
        hidden={state !== 'suspended'}
        fields={[
          reasonField,
          { key: 'keep', label: 'Machine that stays', placeholder: 'Only after a clone: the start of its hash' },
        ]}
        body={({ reason, keep }) => ({ reason, keep })}
        command={(values) => command('resume', values, ['--keep', values.keep])}
      />
      <Action
        {...dialog('Join again')}
        operation={api.rejoinNode}
        confirmLabel="Show the command"
        hidden={state === 'pending'}
        description="For a host that was rebuilt or removed, or whose agent lost its identity."
        fields={[rightsField]}
        body={() => ({})}
        command={(values) => command('rejoin', values)}
        showResult={(token, { rights }) => <JoinCommands tokens={[token]} rights={rights} />}
      />
      <Action<'replaceNode', undefined, Schemas['JoinToken']>
        {...dialog('Replace')}
        operation={api.replaceNode}
        danger
        hidden={!joined}
        description="Another host takes this node’s place. The old host’s agent is refused at once."
        fields={[{ ...namesField, description: 'Those of the new host' }, rightsField, reasonField]}
        body={(values) => ({ ...namesIn(values), reason: values.reason ?? '' })}
        command={(values) => command('replace', values, ...nameFlags(namesIn(values)))}
        showResult={(token, { rights }) => <JoinCommands tokens={[{ ...token, rejoin: false }]} rights={rights} />}
      />
      <Action
        {...simple('remove')}
        operation={api.removeNode}
        danger
        hidden={!joined}
        doneText="Removed the node"
        description="CSM ends this node’s access to the cluster. It does not decommission it in Cassandra."
      />
      <Action
        {...dialog('Report as stolen')}
        operation={api.removeNode}
        danger
        hidden={state === 'pending'}
        doneText="Revoked the node’s keys. If the host is still yours, choose Join again."
        description="For a disk or a host that is in other hands, or was copied. CSM removes the node and ends all that it holds."
        fields={[reasonField]}
        body={({ reason }) => ({ reason, stolen: true })}
        command={(values) => command('remove', values, '--stolen')}
      />
      <Action
        {...simple('forget')}
        operation={api.forgetNode}
        danger
        hidden={joined}
        doneText="The node’s name is free again"
        description="The node leaves all lists. Its certificates and audit events stay on record."
        onDone={() => navigate({ to: `/${ancestor(name, 'clusters')}` })}
      />
    </Group>
  )
}

export function ChangeNodes({ nodes }: { nodes: Node[] }) {
  const those = (wanted: Node['state']) => ({
    noun: 'node',
    fields: [reasonField],
    body: ({ reason }: Values) => ({ reason }),
    targets: nodes.filter(({ state }) => state === wanted).map(({ name }) => ({ name, title: lastId(name) })),
  })
  return (
    <>
      <BulkAction {...those('suspended')} operation={api.resumeNode} label="Resume all" />
      <BulkAction {...those('active')} operation={api.suspendNode} label="Suspend all" />
    </>
  )
}
