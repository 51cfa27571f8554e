import { api, type Schemas } from '@/api'
import { count } from '@/text/format'
import { lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { Note } from '@/ui/Page'
import { Status } from '@/ui/Status'

const tones = { running: 'busy', complete: 'ok', partial: 'warn', interrupted: 'bad' } as const

export function LastRun({ scan: { runs, hosts } }: { scan: Schemas['Scan'] }) {
  const run = runs?.[0]
  if (!run) return 'Never'
  return (
    <div>
      <Status state={run.state} tone={tones[run.state]} />
      <Note>
        {run.outdated ? 'With earlier targets' : `${run.hostsDone} of ${hosts} hosts`}, {run.openPorts} open ports
        {run.managedHosts
          ? `; ${count(run.managedHosts, 'host')} with an agent, whose Cassandra ports are not scanned`
          : ''}
        {run.skippedHosts ? `; ${count(run.skippedHosts, 'host')} skipped` : ''}
        {run.missedPorts ? `, ${run.missedPorts} missed` : ''}
        {run.incompletePorts ? `, ${run.incompletePorts} incomplete` : ''}
      </Note>
    </div>
  )
}

export function RunScan({ scan: { name, runs } }: { scan: Schemas['Scan'] }) {
  return (
    <Action
      operation={api.runScan}
      name={name}
      label="Run"
      title={`Run ${lastId(name)}`}
      small
      hidden={runs?.[0]?.state === 'running'}
      command={() => ['inventory', 'scan', 'run', lastId(name)]}
    />
  )
}
