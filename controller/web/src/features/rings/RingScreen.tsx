import { api, useList, useRead } from '@/api'
import { useScreenName, useTenant } from '@/app/location'
import { useCan } from '@/session/permissions'
import { count } from '@/text/format'
import { lastId } from '@/text/names'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Findings } from '@/ui/Notice'
import { Page } from '@/ui/Page'
import { Gateways } from '../gateways/Gateways'
import { FreezeAction, FreezeNotice } from './Freeze'
import { History } from './History'
import { MigrationProgress } from './MigrationProgress'
import { Nodes } from './Nodes'
import { RingStatus } from './RingTable'
import { RolloutProgress } from './RolloutProgress'
import { RotationProgress } from './RotationProgress'
import { StartRollout } from './StartRollout'
import { StartRotation } from './StartRotation'

const ended = ['done', 'aborted', 'rolled-back']

export default function RingScreen() {
  const name = useScreenName()
  const tenant = useTenant()
  const ring = useRead(api.getCluster, name)
  const cluster = ring.data
  const trustDomain = cluster?.trustDomain ?? ''
  const rollouts =
    useList(api.listRollouts, name, { follows: [name], enabled: useCan(api.listRollouts, name) }).data ?? []
  const rotations =
    useList(api.listRotations, trustDomain, {
      follows: [name],
      enabled: useCan(api.listRotations, cluster?.trustDomain),
    }).data ?? []
  const migrations =
    useList(api.listMigrations, name, { follows: [name], enabled: useCan(api.listMigrations, name) }).data ?? []
  const migration = migrations.find(({ state }) => !ended.includes(state))
  const rollout = rollouts.find(({ state }) => !ended.includes(state))
  const rotation = rotations.find(({ state }) => !ended.includes(state))

  return (
    <Page
      title={lastId(name)}
      parent={{ label: 'Rings', name: `${tenant}/clusters` }}
      status={cluster && <RingStatus cluster={cluster} />}
      description={
        cluster && (
          <>
            {count(cluster.nodes, 'node')}, signed by <NameLink name={cluster.authority} /> ·{' '}
            <NameLink name={`${name}/pushTargets`}>Push over SSH</NameLink>
          </>
        )
      }
      actions={
        cluster && (
          <>
            <FreezeAction kind="cluster" resource={cluster} />
            <StartRotation cluster={cluster} hidden={!!(rollout || rotation)} />
            <StartRollout cluster={name} hidden={!!(rollout || rotation)} />
          </>
        )
      }
    >
      {!ring.error && !cluster ? null : (
        <Loaded query={ring}>
          {({ frozen, conditions }) => (
            <>
              <FreezeNotice freeze={frozen} />
              <Findings findings={conditions} />
            </>
          )}
        </Loaded>
      )}
      {migration && <MigrationProgress migration={migration} />}
      {rotation && <RotationProgress rotation={rotation} />}
      {rollout && <RolloutProgress rollout={rollout} controls={!rotation} />}
      {(cluster || !ring.error) && <Nodes cluster={name} />}
      {cluster && <Gateways cluster={name} />}
      <History changes={[...rollouts, ...rotations].filter(({ state }) => ended.includes(state))} />
    </Page>
  )
}
