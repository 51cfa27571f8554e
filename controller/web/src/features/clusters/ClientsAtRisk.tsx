import { Group, Input, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Fragment, useEffect, useEffectEvent } from 'react'
import { count, splitList } from '@/text/format'
import type { Field, Values } from '@/ui/Fields'
import { Loaded, Skeletons } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Notice } from '@/ui/Notice'
import { Note } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Tick } from '@/ui/Tick'
import { type Client, useClientGroups, waivers } from './clients'

type Read = () => Promise<{ clients?: Client[] | null }>

const label = 'Clients that may lose access'

/** The field of a rotation's exceptions. `authority` is the one that the cluster leaves. */
export function exceptField(authority: string, read: (values: Values) => ReturnType<Read>): Field {
  return {
    key: 'except',
    label,
    input: (value, onChange, values) => (
      <Exceptions {...{ authority, value, onChange }} to={values.authority} read={() => read(values)} />
    ),
  }
}

interface ChoiceProps {
  authority: string
  value: string
  onChange: (value: string) => void
}

function Exceptions({ to, read, ...choice }: ChoiceProps & { to?: string; read: Read }) {
  const plan = useQuery({ queryKey: ['exceptions', choice.authority, to], queryFn: read, gcTime: 0 })
  return (
    <Loaded query={plan}>
      {({ clients }) => <Choice {...choice} clients={clients?.filter(({ named }) => !named) ?? []} />}
    </Loaded>
  )
}

function Choice({ clients, authority, value, onChange }: ChoiceProps & { clients: Client[] }) {
  const { groups, loading } = useClientGroups(clients, authority)
  const chosen = new Set(splitList(value))
  const isChosen = ({ name }: Client) => chosen.has(name)
  const choose = (some: Client[], on: boolean) =>
    onChange(
      clients
        .filter((client) => (some.includes(client) ? on : isChosen(client)))
        .map(({ name }) => name)
        .join('\n'),
    )

  // The controller refuses an exception for a client that has moved on since the draft was made.
  const outdated = clients.filter(isChosen).length < chosen.size
  const dropOutdated = useEffectEvent(() => choose([], false))
  useEffect(() => {
    if (outdated) dropOutdated()
  }, [outdated])

  const known = groups.flatMap(([, members]) => members)
  if (clients.length === 0) return null
  if (loading) return <Skeletons />
  return (
    <div>
      <Input.Label labelElement="div">{label}</Input.Label>
      <Note>
        The rotation waits for each client that you do not tick.
        {known.length > 0 && ` ${known.filter(isChosen).length} of ${known.length} ticked.`}
      </Note>
      <Stack gap={6} mt="xs" p="xs" mah={360} bd="1px solid var(--line)" bdrs="md" style={{ overflowY: 'auto' }}>
        {clients.map((client) => {
          const waiver = waivers[client.name]
          return (
            waiver && (
              <Group key={client.name} align="baseline" gap="sm" wrap="nowrap">
                <Tick label={waiver.title} of={[isChosen(client)]} onChange={(on) => choose([client], on)} />
                <div>
                  <Text>{waiver.title}</Text>
                  <Note>
                    <Prose text={client.detail} />
                  </Note>
                  <Note>{waiver.risk}</Note>
                </div>
              </Group>
            )
          )
        })}
        {groups.map(([owner, members]) => (
          <Group key={owner} align="baseline" gap="sm" wrap="nowrap">
            <Tick label={`All of ${owner}`} of={members.map(isChosen)} onChange={(on) => choose(members, on)} />
            <details style={{ minWidth: 0 }}>
              <summary>
                {owner} · {count(members.length, 'client')}
              </summary>
              {members.map((client) => (
                <Group key={client.name} gap="sm" wrap="nowrap" py={4}>
                  <Tick label={client.detail} of={[isChosen(client)]} onChange={(on) => choose([client], on)} />
                  <Note>
                    <Prose text={client.detail} />
                  </Note>
                </Group>
              ))}
            </details>
          </Group>
        ))}
      </Stack>
    </div>
  )
}

const namedOwners = 20

/** The clients that a rotation waits for, and those that it may cut off, by application. */
export function ClientsAtRisk({
  clients,
  authority,
  except,
}: {
  clients?: Client[] | null
  authority: string
  except?: string
}) {
  const { groups, loading, applicationOf } = useClientGroups(clients ?? [], authority)
  if (loading) return <Skeletons />
  const chosen = new Set(splitList(except))
  const unknown = clients?.map(({ name, named, detail }) => {
    const waiver = waivers[name]
    const waived = named || chosen.has(name)
    return (
      waiver && (
        <Notice
          key={name}
          tone={waived ? 'bad' : 'warn'}
          title={`${waiver.title} ${waived ? 'may lose access' : 'block the rotation'}`}
        >
          <Text>
            <Prose text={detail} />
          </Text>
          <Note>{waiver.risk}</Note>
        </Notice>
      )
    )
  })
  const known = [false, true].map((excepted) => {
    const counted = groups
      .map(([owner, members]) => ({
        owner,
        n: members.filter(({ name, named }) => (!!named || chosen.has(name)) === excepted).length,
      }))
      .filter(({ n }) => n > 0)
    if (counted.length === 0) return null
    const all = count(
      counted.reduce((sum, { n }) => sum + n, 0),
      'client',
    )
    return (
      <Notice
        key={String(excepted)}
        tone={excepted ? 'bad' : 'warn'}
        title={excepted ? `${all} may lose access` : `The rotation waits for ${all}`}
      >
        <Text>
          {counted.slice(0, namedOwners).map(({ owner, n }, i) => (
            <Fragment key={owner}>
              {i > 0 && ', '}
              <NameLink name={applicationOf(owner) ?? owner}>{owner}</NameLink> ({n})
            </Fragment>
          ))}
          {counted.length > namedOwners && ` and ${counted.length - namedOwners} more`}
        </Text>
        {!excepted && (
          <Note>
            Their owners renew their bundles or certificates. When you start or retire, you can let some lose access.
          </Note>
        )}
      </Notice>
    )
  })
  return (
    <>
      {unknown}
      {known}
    </>
  )
}
