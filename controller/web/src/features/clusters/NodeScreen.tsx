import { RefreshCw } from 'lucide-react'
import { api, useRead } from '@/api'
import { useScreenName, useTenant } from '@/app/location'
import { servesForeign } from '@/features/onboarding/stage'
import { label } from '@/text/format'
import { ancestor, lastId, shortName } from '@/text/names'
import { Action, optionalReasonField } from '@/ui/Action'
import { DataTable } from '@/ui/DataTable'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Findings, Notice } from '@/ui/Notice'
import { Page, Section, SideBySide } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { Time, useNow } from '@/ui/Time'
import { FreezeAction, FreezeNotice } from './Freeze'
import { Moves } from './Moves'
import { NodeActions } from './NodeActions'
import { type Node, nodeStatus } from './summary'

/** The API keeps its released words for a sound node, because scripts compare with them. */
const plainWhy = (why: string) => why.replace(/^as it should be/, 'healthy')

export default function NodeScreen() {
  const name = useScreenName()
  const cluster = ancestor(name, 'clusters')
  const query = useRead(api.getNode, name, { follows: [cluster] })
  const now = useNow()
  const node = query.data
  const status = node && nodeStatus(node, now)
  const problems = [node?.obstacle ?? [], node?.conditions ?? []].flat()
  return (
    <Page
      title={lastId(name)}
      parent={{ label: lastId(cluster), name: cluster }}
      status={status && <Status tone={status.tone}>{status.text}</Status>}
      description={node && problems.length === 0 && <Prose text={plainWhy(node.ownWhy ?? node.why)} />}
      actions={
        node && (
          <>
            <FreezeAction kind="node" resource={node} />
            <Renew node={node} />
          </>
        )
      }
    >
      <Loaded query={query}>
        {(node) => (
          <>
            <FreezeNotice freeze={node.frozen} />
            <Change node={node} />
            <Findings findings={problems} />
            <SideBySide
              main={
                <>
                  <Stores node={node} />
                  <Moves node={name} />
                </>
              }
              side={<Host node={node} />}
            />
          </>
        )}
      </Loaded>
    </Page>
  )
}

/** The cluster's screen says what the change waits for, and has its buttons. */
function Change({ node: { cluster, rollout, rotation } }: { node: Node }) {
  const change = rotation ?? rollout
  if (!change) return null
  return (
    <Notice tone="busy" title={`This node is part of a ${rotation ? 'rotation' : 'rollout'}, which is ${change.state}`}>
      <NameLink name={cluster}>Follow it on the cluster’s page</NameLink>
    </Notice>
  )
}

function Renew({ node }: { node: Node }) {
  return (
    <Action
      operation={api.renewNode}
      name={node.name}
      label="Renew"
      icon={RefreshCw}
      primary
      hidden={node.state !== 'active' || servesForeign(node)}
      title={`Renew ${shortName(node.name)}`}
      description="The agent installs a new key and certificate, reloads Cassandra and asks for a proof. If the proof fails, it restores the previous files."
      fields={[optionalReasonField]}
      body={({ reason }) => ({ reason })}
      command={({ reason }) => ['node', 'renew', shortName(node.name), ['--reason', reason]]}
    />
  )
}

function Stores({ node }: { node: Node }) {
  const tenant = useTenant()
  if (!node.stores?.length) return null
  return (
    <Section title="Stores">
      <DataTable
        label="Stores"
        rows={node.stores}
        columns={{
          Store: ({ name }) => lastId(name),
          State: ({ state }) => <Status state={state}>{state === 'proven' ? 'Proved' : label(state)}</Status>,
          Certificate: ({ leafSha256, state }) =>
            leafSha256 &&
            (state === 'foreign' ? (
              <span title={leafSha256}>From another CA</span>
            ) : (
              <NameLink name={`${tenant}/certificates/${leafSha256}`}>Installed by CSM</NameLink>
            )),
          Renews: ({ renewAt }) => <Time value={renewAt} />,
          Expires: ({ notAfter }) => <Time value={notAfter} />,
        }}
      />
    </Section>
  )
}

function Host({ node }: { node: Node }) {
  const { instance, agent, names } = node
  return (
    <>
      <Section title="Cassandra">
        <Facts
          facts={{
            Process: !agent.connected ? 'Unknown' : instance.running ? 'Running' : 'Not running',
            Version: instance.version,
            'Data centre': instance.datacenter,
            Rack: instance.rack,
            Names: [...(names.dns ?? []), ...(names.ips ?? [])].join(', '),
            'Host ID': instance.hostId && <code>{instance.hostId}</code>,
          }}
        />
      </Section>
      <Section title="Agent">
        <Facts
          facts={{
            [agent.connected ? 'Connected' : 'Disconnected']: <Time value={agent.transitionTime} />,
            Controller: agent.controller && lastId(agent.controller),
            Mode: agent.mode,
            Version: agent.version,
            System: agent.os && `${agent.os}/${agent.arch}`,
          }}
        />
        <NodeActions node={node} />
      </Section>
    </>
  )
}
