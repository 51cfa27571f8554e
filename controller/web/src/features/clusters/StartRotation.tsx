import { Stack, Text } from '@mantine/core'
import { Replace } from 'lucide-react'
import { api, call, type Schemas, useList } from '@/api'
import { ClientWarning } from '@/features/onboarding/ClientWarning'
import { useCan } from '@/session/permissions'
import { count, groupBy, someOf, splitList } from '@/text/format'
import { ancestor, lastId } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import type { Values } from '@/ui/Fields'
import { Fold } from '@/ui/Fold'
import { Impact } from '@/ui/Impact'
import { NameLink } from '@/ui/NameLink'
import { Findings } from '@/ui/Notice'
import { Note } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Timeline, TimelineItem } from '@/ui/Timeline'
import { ClientsAtRisk, exceptField } from './ClientsAtRisk'

/** No CA can have this name. */
const onlyPeers = 'Only the peer CA'
const targetOf = (authority = '') => (authority === onlyPeers ? { peers: true } : { authority })

/** A take-over is the rotation from another CA's certificates to the cluster's own authority. */
export function StartRotation({
  cluster,
  hidden,
  takeover,
}: {
  cluster: Schemas['Cluster']
  hidden?: boolean
  takeover?: boolean
}) {
  const { name, trustDomain } = cluster
  const tenant = ancestor(name, 'tenants')
  const authorities = useList(api.listAuthorities, tenant, { enabled: useCan(api.listAuthorities, tenant) }).data
  const active = authorities?.filter(({ state }) => state === 'active').map((authority) => lastId(authority.name))
  const hasPeerCA = authorities?.some(
    (authority) => authority.name === cluster.authority && authority.issuers?.some(({ kind }) => kind === 'peer'),
  )
  const choices = takeover ? [lastId(cluster.authority)] : active?.concat(hasPeerCA ? [onlyPeers] : [])
  const plan = ({ authority }: Values) => call(api.planRotation, trustDomain, { body: targetOf(authority) })
  return (
    <Action
      operation={api.startRotation}
      name={trustDomain}
      label="Rotate the CA"
      confirmLabel="Start the rotation"
      icon={Replace}
      hidden={hidden}
      title={`Rotate the CA of ${lastId(name)}`}
      description="All nodes trust the new CA, then get its certificates. You can roll back until you retire the old CA."
      {...(takeover && {
        primary: true,
        label: 'Replace the certificates',
        confirmLabel: 'Start the take-over',
        title: `Take over ${lastId(name)}`,
        description: 'Each agent saves the keystore that it replaces, so that you can roll back.',
      })}
      fields={[
        {
          key: 'authority',
          label: 'New authority',
          required: true,
          choices,
          half: true,
          below: () =>
            !takeover &&
            active?.length === 1 && (
              <Note>
                There is no other authority yet. <NameLink name={`${tenant}/authorities`}>Create one</NameLink> to
                replace the root.
              </Note>
            ),
        },
        { key: 'bake', label: 'Pause between waves', initial: '1m', required: true, half: true },
        { ...exceptField(cluster.authority, plan), when: ({ authority }) => !!authority },
        reasonField,
      ]}
      plan={plan}
      showPlan={(plan, { except }) => (
        <>
          {plan.kind === 'takeover' && <ClientWarning cluster={cluster} />}
          <RotationPlan except={except} plan={plan} />
        </>
      )}
      body={({ authority, bake, except, reason = '' }, plan) => ({
        ...targetOf(authority),
        bake,
        reason,
        except: splitList(except),
        planHash: plan.hash,
      })}
      command={({ authority, bake, except, reason }, plan) => [
        'rotation',
        plan ? 'start' : 'plan',
        ['-c', lastId(name)],
        authority === onlyPeers ? '--internode' : ['--to', authority],
        ['--bake', !!plan && bake !== '1m' && bake],
        ['--except', !!plan && splitList(except).join(',')],
        ['--plan', plan?.hash],
        ['--reason', !!plan && reason],
      ]}
    />
  )
}

function RotationPlan({ plan, except }: { except?: string; plan: Schemas['RotationPlan'] }) {
  const before = plan.kind === 'takeover' ? 'another CA' : lastId(plan.authorityBefore)
  const [from, to] = plan.kind === 'peer' ? ['its peer CA', 'a new one'] : [before, lastId(plan.authorityAfter)]
  return (
    <Stack>
      <Text>
        From <b>{from}</b> to <b>{to}</b>, on {count(plan.members?.length ?? 0, 'node')}.
      </Text>
      <Impact impact={plan.impact} />
      <Findings findings={plan.blockers} tone="bad" />
      <Findings findings={plan.risks} />
      <Findings findings={plan.holds} />
      <Findings
        findings={groupBy(
          plan.members?.filter(({ unprovable }) => unprovable?.length) ?? [],
          ({ unprovable }) => unprovable?.join('; ') ?? '',
        ).map(([what, members]) => ({
          message: `No handshake can prove the trust of ${someOf(members.map(({ name }) => name))}: ${what}`,
        }))}
      />
      <ClientsAtRisk clients={plan.clients} authority={plan.authorityBefore} except={except} />
      <Fold title="Phases and notes">
        <Timeline label="Phases">
          {plan.phases?.map((phase) => (
            <TimelineItem key={phase} tone="busy">
              <Prose text={phase} />
            </TimelineItem>
          ))}
        </Timeline>
        <Findings findings={plan.notes?.map((message) => ({ message }))} tone="idle" />
      </Fold>
    </Stack>
  )
}
