import { Plus } from 'lucide-react'
import type { Schemas } from '@/api'
import { api, call } from '@/api'
import type { Word } from '@/text/command'
import { splitList } from '@/text/format'
import { lastId, naturalOrder } from '@/text/names'
import { Action } from '@/ui/Action'
import type { Values } from '@/ui/Fields'
import { forEach } from '@/ui/form/each'
import { Findings } from '@/ui/Notice'
import { JoinCommands, rightsField } from './JoinCommands'
import { agentRights, nameFlags, parseNodes } from './join'

const maxNodes = 100

const byNetwork = ({ admit }: Values) => admit === 'network'

async function createTokens(cluster: string, values: Values) {
  const { nodes, networks, uses, domain, ttl } = values
  if (byNetwork(values)) {
    const body = { node: '', networks: splitList(networks), uses: Number(uses), domain, ttl }
    return { tokens: [await call(api.createJoinToken, cluster, { body })], problems: [] }
  }

  const wanted = parseNodes(nodes)
  if (wanted.length === 0 || wanted.length > maxNodes) throw new Error(`nodes: name 1 to ${maxNodes} nodes`)
  const { done, failed } = await forEach(wanted, (node) =>
    call(api.createJoinToken, cluster, { body: { ...node, ttl } }),
  )
  if (done.length === 0) throw failed[0]?.error
  return {
    tokens: done.toSorted((a, b) => naturalOrder(a.node, b.node)),
    problems: failed.map(({ item, error }) => ({ message: `No command for ${item.node}: ${error.message}` })),
  }
}

/** The words of `csm cluster join-command` that say which hosts may join. */
function scopeWords(cluster: string, values: Values): Word[] {
  const { nodes, networks, uses, domain } = values
  if (byNetwork(values)) {
    return [lastId(cluster), ['--network', splitList(networks).join(',')], ['--uses', uses], ['--domain', domain]]
  }

  const [first = { node: 'NODE', ips: [], dns: [] }] = parseNodes(nodes)
  return [`${lastId(cluster)}/${first.node}`, ...nameFlags(first)]
}

/** Makes join commands. The form starts with the nodes that have not joined, whose commands may be lost or expired. */
export function AddNodes({ cluster, nodes }: { cluster: string; nodes: Schemas['Node'][] }) {
  const pending = nodes
    .filter(({ state }) => state === 'pending')
    .map(({ name, names }) => [lastId(name), ...(names.ips ?? []), ...(names.dns ?? [])].join(' '))
  return (
    <Action<'createJoinToken', undefined, Awaited<ReturnType<typeof createTokens>>>
      operation={api.createJoinToken}
      name={cluster}
      label="Add nodes"
      confirmLabel="Show the commands"
      icon={Plus}
      small
      primary={nodes.length === 0}
      title={`Add nodes to ${lastId(cluster)}`}
      fields={[
        {
          key: 'admit',
          label: 'Admit',
          choices: {
            named: 'Named nodes, each with its own command',
            network: 'New hosts of a network, with one command',
          },
        },
        {
          key: 'nodes',
          label: 'Nodes',
          type: 'code',
          description: 'One on each line: a name, then the addresses and DNS names for its certificate',
          placeholder: 'n1 10.0.0.1 n1.example.net\nn2 10.0.0.2 n2.example.net',
          initial: pending.join('\n'),
          required: true,
          when: (values) => !byNetwork(values),
        },
        {
          key: 'networks',
          label: 'Networks',
          description: 'A host must connect from one of these, with an address that its cassandra.yaml uses',
          placeholder: '10.0.1.0/24',
          required: true,
          when: byNetwork,
        },
        { key: 'uses', label: 'Number of hosts', type: 'number', required: true, when: byNetwork },
        {
          key: 'domain',
          label: 'Domain',
          description: 'Each host also gets the DNS name HOST.DOMAIN, which must resolve to it',
          placeholder: 'db.example.net',
          when: byNetwork,
        },
        { ...rightsField, initial: 'restart' },
        {
          key: 'ttl',
          label: 'The commands expire after',
          choices: { '1h': '1 hour', '8h': '8 hours', '24h': '1 day' },
        },
      ]}
      run={(values) => createTokens(cluster, values)}
      command={(values) => [
        'cluster',
        'join-command',
        ...scopeWords(cluster, values),
        ['--ttl', values.ttl],
        ...agentRights[(values.rights ?? 'observe') as keyof typeof agentRights].flags,
      ]}
      showResult={({ tokens, problems }, { rights }) => (
        <>
          <Findings findings={problems} tone="bad" />
          <JoinCommands tokens={tokens} rights={rights} />
        </>
      )}
    />
  )
}
