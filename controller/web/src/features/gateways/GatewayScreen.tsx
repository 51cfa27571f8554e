import { useNavigate } from '@tanstack/react-router'
import { api, type Schemas, useRead } from '@/api'
import { useScreenName } from '@/app/location'
import { lastId, naturalOrder } from '@/text/names'
import { Action } from '@/ui/Action'
import { type Columns, DataTable } from '@/ui/DataTable'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Findings } from '@/ui/Notice'
import { Page, Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { StartRollout } from '../clusters/StartRollout'
import { GatewayStatus } from './Gateways'

const columns: Columns<Schemas['GatewayNode']> = {
  Node: ({ node }) => <NameLink name={node}>{lastId(node)}</NameLink>,
  'Data centre': ({ datacenter }) => datacenter,
  Address: ({ address }) => address,
  'Host ID': ({ hostId }) => hostId,
  Route: ({ excluded, running, hasName }) => {
    if (excluded) return <Prose text={`None: ${excluded}`} />
    if (!hasName) return <Status tone="warn">Certificate lacks the name</Status>
    return <Status tone={running ? 'ok' : 'bad'}>{running ? 'Node is ready' : 'Not running'}</Status>
  },
}

export default function GatewayScreen() {
  const name = useScreenName()
  const cluster = name.slice(0, name.lastIndexOf('/gateways/'))
  const shortName = `${lastId(cluster)}/${lastId(name)}`
  const query = useRead(api.getGateway, name, { follows: [cluster] })
  const navigate = useNavigate()
  return (
    <Page
      title={`Gateway ${lastId(name)}`}
      parent={{ label: lastId(cluster), name: cluster }}
      status={query.data && <GatewayStatus gateway={query.data} />}
      actions={
        query.data && (
          <>
            <Action
              operation={api.deleteGateway}
              name={name}
              label="Delete"
              danger
              title={`Delete the gateway ${lastId(name)}`}
              command={() => ['gateway', 'delete', shortName]}
              onDone={() => navigate({ to: `/${cluster}` })}
            />
            <StartRollout cluster={cluster} hidden={query.data.state !== 'needsRollout'} />
          </>
        )
      }
    >
      <Loaded query={query}>
        {({ host, metadataPort, cqlPort, datacenter, problem, remedy, command, nodes }) => (
          <>
            <Findings findings={problem ? [{ message: problem, remedy, command }] : []} />
            <Section>
              <Facts
                facts={{
                  'Metadata service': `${host}:${metadataPort}`,
                  CQL: `${host}:${cqlPort}`,
                  'Local data centre': datacenter,
                  'Serve it with': <code>csm gateway run {name}</code>,
                }}
              />
            </Section>
            <Section title="Nodes">
              <DataTable
                label="Nodes"
                rows={nodes?.toSorted((a, b) => naturalOrder(a.node, b.node)) ?? []}
                columns={columns}
                rowKey={({ node }) => node}
              />
            </Section>
          </>
        )}
      </Loaded>
    </Page>
  )
}
