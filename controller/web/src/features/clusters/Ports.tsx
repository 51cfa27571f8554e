import { Stack, Text } from '@mantine/core'
import { ChartLine, CircleHelp, Globe, KeyRound, type LucideIcon, Network, Server } from 'lucide-react'
import { api, type Schemas } from '@/api'
import { count, label } from '@/text/format'
import { lastId } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { FirstFew } from '@/ui/FirstFew'
import { Fold } from '@/ui/Fold'
import { Findings } from '@/ui/Notice'
import { Note, Section } from '@/ui/Page'
import classes from './Cluster.module.css'
import { type Port, type Reach, rowsOf } from './reach'

type Status = Schemas['ClusterProtections']

const icons: Record<Reach, LucideIcon> = {
  anyone: Globe,
  unknown: CircleHelp,
  metrics: ChartLine,
  credentials: KeyRound,
  nodes: Network,
  local: Server,
}

const services: Record<string, string> = { cql: 'CQL', jmx: 'JMX' }

/** A picture of who gets through each port of the Cassandra hosts. */
export function Ports({ status }: { status: Status }) {
  const rows = rowsOf(status.ports ?? []).map((row) => ({ ...row, Icon: icons[row.reach] }))
  const doors = status.openDoors ?? []
  return (
    <Section
      title="Who can reach what"
      description="CSM does not see firewalls."
      actions={<PortActions status={status} />}
    >
      <Stack gap="sm">
        {rows.length === 0 && <Text c="dimmed">No agent reports the ports of a running Cassandra.</Text>}
        {rows.length > 0 && (
          <ul className={classes.ports} aria-label="Ports">
            {rows.map(({ key, who, Icon, tone, ports }) => (
              <li key={key} data-tone={tone}>
                <span className={classes.who}>
                  <Icon size={18} />
                  {who}
                </span>
                <span className={classes.arrow} />
                <FirstFew limit={3}>
                  {ports.map((port) => (
                    <PortBox key={port.message} port={port} total={status.nodes} />
                  ))}
                </FirstFew>
              </li>
            ))}
          </ul>
        )}
        {doors.length > 0 && (
          <Fold title={`Still open: ${count(doors.length, 'detail')}`}>
            <Findings findings={doors} />
          </Fold>
        )}
      </Stack>
    </Section>
  )
}

function PortBox({ port: { port, service, nodes, file, accepted, lost }, total }: { port: Port; total: number }) {
  const some = nodes && nodes.length < total && `on ${nodes.length} of ${total} nodes`
  const notes = [some, file && 'from the next start on', accepted && 'accepted'].filter(Boolean)
  return (
    <div className={classes.port}>
      <b>{port || '?'}</b> {service ? (services[service] ?? label(service)) : 'Other'}
      {notes.length > 0 && <Note>{notes.join(', ')}</Note>}
      {!!lost?.length && <Note>Lost: {lost.join(', ')}</Note>}
    </div>
  )
}

function PortActions({ status: { cluster, ports, acceptedPorts } }: { status: Status }) {
  const reported = ports?.filter(({ port, access, accepted }) => port && !accepted && /^(open|unknown)$/.test(access))
  const open = [...new Set(reported?.map(({ port }) => String(port)))]
  const accepted = acceptedPorts?.map(({ port }) => String(port)) ?? []
  const id = lastId(cluster)
  return (
    <>
      <Action
        operation={api.acceptPort}
        name={cluster}
        label="Accept a port"
        title={`Accept a port of ${id}`}
        small
        danger
        hidden={open.length === 0}
        fields={[{ key: 'port', label: 'Port', choices: open, required: true }, reasonField]}
        body={({ port, reason = '' }) => ({ port: Number(port), reason })}
        command={({ port, reason }) => ['protection', 'accept', id, ['--port', port], ['--reason', reason]]}
        doneText="Accepted"
      />
      <Action
        operation={api.withdrawPort}
        name={cluster}
        label="Withdraw a port"
        description="CSM reports the port again while it is open or unexamined."
        small
        hidden={accepted.length === 0}
        fields={[{ key: 'port', label: 'Port', choices: accepted, required: true }]}
        body={({ port }) => ({ port: Number(port) })}
        command={({ port }) => ['protection', 'accept', id, ['--port', port], '--withdraw']}
        doneText="Withdrawn"
      />
    </>
  )
}
