import { Network, Plus } from 'lucide-react'
import { api, type Schemas, useList } from '@/api'
import { useCan } from '@/session/permissions'
import { lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Section } from '@/ui/Page'
import { useDatacenters } from '@/ui/pick'
import { Status } from '@/ui/Status'

// The controller does not observe whether a gateway runs, so no state is green.
const labels = { ready: 'Configured', needsRollout: 'Needs a rollout', noNodes: 'No nodes' }

export function GatewayStatus({ gateway: { state } }: { gateway: Schemas['Gateway'] }) {
  return <Status tone={state === 'ready' ? 'idle' : 'warn'}>{labels[state]}</Status>
}

function CreateGateway({ cluster }: { cluster: string }) {
  return (
    <Action
      operation={api.createGateway}
      name={cluster}
      label="Create a gateway"
      confirmLabel="Create"
      icon={Plus}
      small
      description="The nodes get its host name with their next certificates."
      fields={[
        { key: 'id', label: 'Name', initial: 'main', required: true },
        { key: 'host', label: 'Host name', placeholder: 'cql.example.com', required: true },
        { key: 'metadata', label: 'Metadata port', type: 'number', initial: '29080', required: true, half: true },
        { key: 'cql', label: 'CQL port', type: 'number', initial: '29042', required: true, half: true },
        {
          key: 'datacenter',
          label: 'Local data centre',
          pick: useDatacenters,
          description: 'Required if the cluster has several.',
        },
      ]}
      body={({ id = '', host = '', metadata, cql, datacenter }) => ({
        id,
        host,
        metadataPort: Number(metadata),
        cqlPort: Number(cql),
        datacenter,
      })}
      command={({ id, host, metadata, cql, datacenter }) => [
        ...['gateway', 'create', `${lastId(cluster)}/${id || 'NAME'}`, '--host', host || 'HOST'],
        ...['--metadata-port', metadata || 'PORT', '--cql-port', cql || 'PORT'],
        ...(datacenter ? ['--datacenter', datacenter] : []),
      ]}
    />
  )
}

/** The gateways of one cluster. */
export function Gateways({ cluster }: { cluster: string }) {
  const allowed = useCan(api.listGateways, cluster)
  const gateways = useList(api.listGateways, cluster, { follows: [cluster], enabled: allowed })
  if (!allowed) return null
  return (
    <Section title="Gateways" actions={<CreateGateway cluster={cluster} />}>
      <ListTable
        label="Gateways"
        list={gateways}
        empty={
          <Empty
            icon={Network}
            title="No gateway"
            hint="Bundles work without one. Add one if applications cannot reach the nodes."
          />
        }
        columns={{
          Gateway: ({ name }) => <NameLink name={name}>{lastId(name)}</NameLink>,
          Host: ({ host }) => host,
          'Local data centre': ({ datacenter }) => datacenter,
          State: (gateway) => <GatewayStatus gateway={gateway} />,
        }}
      />
    </Section>
  )
}
