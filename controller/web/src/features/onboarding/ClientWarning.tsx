import { Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { api, call, type Schemas, useList } from '@/api'
import { useCan } from '@/session/permissions'
import { lastId } from '@/text/names'
import { FirstFew } from '@/ui/FirstFew'
import { NameLink } from '@/ui/NameLink'
import { Notice } from '@/ui/Notice'
import { Note } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { servesForeignCql } from './stage'

function describeWait(changingNodes: number, clients: Schemas['PlanClient'][]) {
  if (changingNodes < 2 || !clients.some(({ seen }) => seen)) {
    return 'Once the take-over has started, CSM does not wait for you to change a client.'
  }
  if (clients.some(({ name }) => name === 'unseen')) {
    return 'The take-over changes one node. CSM cannot see the clients, so the others wait until you have checked them.'
  }
  return 'The take-over changes one node, and the others wait until its clients have reconnected.'
}

/** Says which clients fail after a take-over, what they need, and how long the operator has. */
export function ClientWarning({ cluster: { name, authority, trustDomain } }: { cluster: Schemas['Cluster'] }) {
  const changing = useList(api.listNodes, name, { whole: true, follows: [name] }).data?.filter(servesForeignCql)
  const other = useQuery({
    queryKey: ['cqlAuthority', name],
    queryFn: () => call(api.getCqlAuthority, name),
  }).data?.authority
  const plan = useQuery({
    queryKey: ['takeover', name],
    queryFn: () => call(api.planRotation, trustDomain, { body: { authority } }),
    enabled: useCan(api.planRotation, trustDomain),
    gcTime: 0,
  }).data
  if (changing?.length === 0) return null

  const signer = other || authority
  return (
    <Notice tone="warn" title="Clients that pin or trust only the present certificates fail after the take-over">
      <Text>
        Before you start it, give each client that verifies the nodes{' '}
        <NameLink name={signer}>the root certificate of {lastId(signer)}</NameLink>. It must keep what it trusts today
        until the adoption has ended. Renewals change the certificates, so pin none.
      </Text>
      <FirstFew>
        {(plan?.clients ?? []).map(({ name, detail }) => (
          <Note key={name}>
            <Prose text={detail} />
          </Note>
        ))}
      </FirstFew>
      {plan && !plan.clients?.length && (
        <Note>The agents have seen no TLS client in the last day. They can miss a short connection.</Note>
      )}
      {plan && <Text>{describeWait(changing?.length ?? 0, plan.clients ?? [])}</Text>}
    </Notice>
  )
}
