import { Group } from '@mantine/core'
import { Snowflake } from 'lucide-react'
import type { ReactNode } from 'react'
import { api, type Schemas, useRead } from '@/api'
import { useHolds } from '@/session/permissions'
import { lastId, shortName } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { Notice } from '@/ui/Notice'
import { Note } from '@/ui/Page'
import { RemedyButton } from '@/ui/remedy/RemedyButton'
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

export function FreezeNotice({ freeze, children }: { freeze: Freeze | undefined; children?: ReactNode }) {
  if (!freeze) return null
  const operation =
    freeze.scope === 'system' ? 'unfreezeSystem' : /^tenants\/[^/]+$/.test(freeze.scope) && 'unfreezeTenant'
  return (
    <Notice tone="warn" title={`Frozen: ${freeze.reason}`}>
      <Note>
        <Actor actor={freeze.actor} /> froze {shortName(freeze.scope)} <Time value={freeze.since} />. {freeze.alarm}
      </Note>
      {children ?? (operation && <RemedyButton command={{ operation, resource: freeze.scope }} />)}
    </Notice>
  )
}

/** The freeze of a whole tenant or of the system, with the button that lifts it. */
export function WideFreeze({ scope }: { scope: string }) {
  const { data } = useRead(api.getSystem, '', { follows: [scope], enabled: useHolds(scope)(api.getDiagnosis) })
  const freeze = data?.freezes?.find((candidate) => candidate.scope === scope)
  const system = scope === 'system'
  return (
    <FreezeNotice freeze={freeze}>
      <Group mt={4}>
        <Action<'unfreezeSystem' | 'unfreezeTenant'>
          operation={system ? api.unfreezeSystem : api.unfreezeTenant}
          name={system ? '' : scope}
          label="Unfreeze"
          small
          doneText="Lifted the freeze"
          fields={[reasonField]}
          body={({ reason = '' }) => ({ reason })}
          command={({ reason }) => [
            ...(system ? ['system', 'unfreeze'] : ['tenant', 'unfreeze', lastId(scope)]),
            ['--reason', reason],
          ]}
        />
      </Group>
    </FreezeNotice>
  )
}
