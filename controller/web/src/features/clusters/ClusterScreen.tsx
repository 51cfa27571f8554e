import { useNavigate } from '@tanstack/react-router'
import { api, useList, useRead } from '@/api'
import { useScreenName, useTenant } from '@/app/location'
import { MigrationProgress } from '@/features/migrations/MigrationProgress'
import { Protection } from '@/features/migrations/Protection'
import { LateNames, SecureNext } from '@/features/onboarding/Adopt'
import { ClusterGuide } from '@/features/onboarding/ClusterGuide'
import { JoinRequests } from '@/features/onboarding/JoinRequests'
import { OpenTokens } from '@/features/onboarding/OpenTokens'
import { needsSetup } from '@/features/onboarding/stage'
import { causesOf, kindOf } from '@/features/overview/causes'
import { NextSteps } from '@/features/overview/NextSteps'
import { useSummaries } from '@/session/diagnosis'
import { useCan } from '@/session/permissions'
import { count } from '@/text/format'
import { lastId } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Findings } from '@/ui/Notice'
import { Page } from '@/ui/Page'
import { Gateways } from '../gateways/Gateways'
import { ClusterVerdict } from './ClusterVerdict'
import { describeSigning } from './changes'
import { FreezeAction, FreezeNotice } from './Freeze'
import { History } from './History'
import { Nodes } from './Nodes'
import { RolloutProgress } from './RolloutProgress'
import { RotationProgress } from './RotationProgress'
import { StartRollout } from './StartRollout'
import { StartRotation } from './StartRotation'

const ended = ['done', 'aborted', 'rolled-back']

export default function ClusterScreen() {
  const name = useScreenName()
  const tenant = useTenant()
  const query = useRead(api.getCluster, name)
  const cluster = query.data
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

  const nodes = useList(api.listNodes, name, { whole: true, follows: [name] })
  const members = nodes.data?.filter(({ state }) => state !== 'revoked')
  const joined = members?.filter(({ state }) => state !== 'pending')
  const invited = (members?.length ?? 0) - (joined?.length ?? 0)
  const managed = !!members?.some((node) => !needsSetup(node))
  const idle = !migration && !rollout && !rotation && cluster?.state !== 'released'
  const isAdopted = rotation?.kind === 'takeover' && rotation.phase === 'reissued'
  const hasSecured = migrations.some(({ secure, state }) => secure && state === 'done')
  const guided = useCan(api.checkClusterReadiness, name) && idle && (!managed || members?.some(needsSetup))
  const { summaryOf, loading } = useSummaries(tenant, name)
  const summary = summaryOf(name)
  const problems = (summary?.findings ?? []).filter(({ severity, check }) => severity !== 'info' && check !== 'freeze')
  const causes = causesOf(problems)
  const decisive = summary?.verdict?.cause
  const leading = causes.find(({ kind }) => decisive && kind === kindOf(decisive))
  const alone = decisive && { kind: kindOf(decisive), findings: [decisive] as [typeof decisive], consequences: [] }
  const protections = !!members?.length && <Protection cluster={name} summary={summary} idle={managed && idle} />
  const protectionsLead = !rollout && !rotation && !members?.some(({ state }) => state === 'pending') // otherwise the nodes change
  const navigate = useNavigate()
  return (
    <Page
      title={lastId(name)}
      parent={{ label: 'Clusters', name: `${tenant}/clusters` }}
      description={
        cluster && (
          <>
            {count(cluster.nodes - invited, 'node')}
            {invited > 0 && ` and ${invited} not joined`}, {describeSigning(cluster.authority, joined, rotation)} by{' '}
            <NameLink name={cluster.authority} /> · <NameLink name={`${name}/readiness`}>Readiness</NameLink> ·{' '}
            <NameLink name={`${name}/database`}>Database</NameLink> ·{' '}
            <NameLink name={`${name}/pushTargets`}>Push over SSH</NameLink>
          </>
        )
      }
      actions={
        cluster && (
          <>
            <Action
              operation={api.forgetCluster}
              name={name}
              label="Delete"
              title={`Delete ${lastId(name)}`}
              danger
              hidden={members?.length !== 0}
              fields={[reasonField]}
              body={({ reason }) => ({ reason })}
              command={({ reason }) => ['cluster', 'delete', lastId(name), ['--reason', reason]]}
              doneText="Deleted"
              onDone={() => navigate({ to: `/${tenant}/clusters` })}
            />
            <FreezeAction kind="cluster" resource={cluster} />
            <StartRotation cluster={cluster} hidden={!idle || !managed} />
            <StartRollout cluster={name} hidden={!idle || !managed} />
          </>
        )
      }
    >
      {cluster && !loading && (
        <ClusterVerdict summary={summary} cause={leading ?? alone} busy={!idle} guided={!!guided} />
      )}
      {!query.error && !cluster ? null : (
        <Loaded query={query}>
          {({ frozen, conditions }) => (
            <>
              <FreezeNotice freeze={frozen} />
              <Findings
                findings={conditions?.filter(({ message }) => !problems.some((problem) => problem.message === message))}
              />
            </>
          )}
        </Loaded>
      )}
      <JoinRequests cluster={name} />
      {guided && cluster && members && <ClusterGuide cluster={cluster} nodes={members} />}
      {isAdopted && !migration && !hasSecured && <SecureNext cluster={name} />}
      {migration && members && <LateNames cluster={name} nodes={members} />}
      {migration && <MigrationProgress migration={migration} />}
      {rotation && <RotationProgress rotation={rotation} />}
      {rollout && <RolloutProgress rollout={rollout} controls={!rotation} />}
      <NextSteps causes={causes.filter((cause) => cause !== leading)} />
      {protectionsLead && protections}
      {(cluster || !query.error) && <Nodes cluster={name} nodes={nodes} />}
      <OpenTokens cluster={name} />
      {!protectionsLead && protections}
      {cluster && !!members?.length && <Gateways cluster={name} />}
      <History changes={[...rollouts, ...rotations, ...migrations].filter(({ state }) => ended.includes(state))} />
    </Page>
  )
}
