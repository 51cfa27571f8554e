import { SquareTerminal } from 'lucide-react'
import { api, type Schemas, useList, useRead } from '@/api'
import { useScreenName } from '@/app/location'
import { ancestor, lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { CodeBlock } from '@/ui/CodeBlock'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Status, type Tone } from '@/ui/Status'
import { Time } from '@/ui/Time'

type Target = Schemas['PushTarget']

const tones: Record<Target['state'], Tone> = {
  new: 'idle',
  requested: 'busy',
  installing: 'busy',
  connected: 'busy',
  idle: 'ok',
  failed: 'bad',
}

const hostText = ({ user, address }: Schemas['SSHHost']) => (user ? `${user}@${address}` : address)

function State({ target: { state, error } }: { target: Target }) {
  return (
    <>
      <Status state={state} tone={tones[state]} />
      {state === 'failed' && error && (
        <Note>
          {error.message}. <Prose text={`Next: ${error.remedy}`} />
        </Note>
      )}
    </>
  )
}

function Login({ cluster }: { cluster: string }) {
  const settings = useRead(api.getPushSettings, cluster)
  return (
    <Section title="Login">
      <Loaded query={settings}>
        {({ user, runAs, uploadDir, mode, jumpHosts, vaultKey, publicKey, sudoRule }) => (
          <Facts
            facts={{
              'SSH user': user,
              'Agent runs as': runAs,
              'Upload folder': uploadDir,
              Mode: mode,
              'Jump hosts': jumpHosts?.map(hostText).join(', '),
              'Key in Vault': vaultKey,
              'Public key': publicKey && <CodeBlock code={publicKey} label="public key" />,
              'Line for sudoers': sudoRule && <CodeBlock code={sudoRule} label="sudo rule" />,
            }}
          />
        )}
      </Loaded>
    </Section>
  )
}

export default function PushScreen() {
  const cluster = ancestor(useScreenName(), 'clusters')
  const inCluster = ['-c', lastId(cluster)]
  const targets = useList(api.listPushTargets, cluster, { follows: [cluster] })
  const none = !targets.data?.length
  const hint = (
    <Prose text="Run `csm node push setup`, then `csm node push add` for each node. See docs/guides/agent.md#run-the-agent-over-ssh" />
  )
  return (
    <Page
      title="Push over SSH"
      parent={{ label: lastId(cluster), name: cluster }}
      description="Nodes without an installed agent. The agent runs on them only while the cluster has work."
      actions={
        <>
          <Action
            operation={api.installPushedAgents}
            name={cluster}
            label="Install agents"
            hidden={none}
            body={() => ({})}
            command={() => ['node', 'push', 'install-agent', ...inCluster]}
          />
          <Action
            operation={api.runPush}
            name={cluster}
            label="Push now"
            primary
            hidden={none}
            fields={[{ key: 'stay', label: 'Keep the agents running for', placeholder: '2h' }]}
            body={({ stay }) => ({ stay })}
            command={({ stay }) => ['node', 'push', 'run', ...inCluster, ...(stay ? ['--stay', stay] : [])]}
          />
        </>
      }
    >
      <Section>
        <ListTable
          label="Push targets"
          values={{ State: ({ state, error }) => [state, error?.message] }}
          list={targets}
          empty={<Empty icon={SquareTerminal} title="No push targets" hint={hint} />}
          columns={{
            Node: ({ node, state }) =>
              state === 'new' ? lastId(node) : <NameLink name={node}>{lastId(node)}</NameLink>,
            Host: ({ host }) => hostText(host),
            State: (target) => <State target={target} />,
            'Last success': ({ lastSuccessTime }) => (lastSuccessTime ? <Time value={lastSuccessTime} /> : 'Never'),
            '': ({ name }) => (
              <Action
                operation={api.deletePushTarget}
                name={name}
                label="Remove"
                small
                danger
                command={() => ['node', 'push', 'remove', lastId(name), ...inCluster]}
              />
            ),
          }}
        />
      </Section>
      {!none && <Login cluster={cluster} />}
    </Page>
  )
}
