import { Snowflake } from 'lucide-react'
import { api, type Schemas } from '@/api'
import { actorName, shortName } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { Notice } from '@/ui/Notice'
import { Note } from '@/ui/Page'
import { Time } from '@/ui/Time'

const operations = {
  cluster: { freeze: api.freezeCluster, unfreeze: api.unfreezeCluster },
  node: { freeze: api.freezeNode, unfreeze: api.unfreezeNode },
}

type Freeze = Schemas['Freeze']

export function FreezeAction({
  kind,
  resource,
}: {
  kind: 'cluster' | 'node'
  resource: { name: string; frozen?: Freeze }
}) {
  const { name, frozen } = resource
  const verb = frozen?.scope === name ? 'unfreeze' : 'freeze'
  const label = verb === 'freeze' ? 'Freeze' : 'Unfreeze'
  return (
    <Action<'freezeCluster' | 'unfreezeCluster' | 'freezeNode' | 'unfreezeNode'>
      key={verb}
      operation={operations[kind][verb]}
      name={name}
      label={label}
      icon={Snowflake}
      title={`${label} ${shortName(name)}`}
      description={
        verb === 'freeze'
          ? 'No certificate changes until you lift the freeze. Certificates still expire.'
          : 'Renewals and other waiting changes start again.'
      }
      fields={[reasonField]}
      body={({ reason = '' }) => ({ reason })}
      command={({ reason }) => [kind, verb, shortName(name), ['--reason', reason]]}
    />
  )
}

export function FreezeNotice({ freeze }: { freeze: Freeze | undefined }) {
  if (!freeze) return null
  return (
    <Notice tone="warn" title={`Frozen: ${freeze.reason}`}>
      <Note>
        {actorName(freeze.actor)} froze {shortName(freeze.scope)} <Time value={freeze.since} />. {freeze.alarm}
      </Note>
    </Notice>
  )
}
