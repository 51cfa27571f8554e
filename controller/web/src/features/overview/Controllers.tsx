import { Group, Stack, Text } from '@mantine/core'
import { api, type Schemas, useRead } from '@/api'
import { count } from '@/text/format'
import { isWithin, lastId } from '@/text/names'
import { Loaded } from '@/ui/Loaded'
import { Note, Section } from '@/ui/Page'
import { Status } from '@/ui/Status'

/** The system is also degraded by problems of tenants, nodes and backups, which have their own places. */
function stateOfControllers({ state, problems, conditions }: Schemas['Status']) {
  if (state === 'no-quorum') return 'unknown' // it describes only the controller that answers

  const own = conditions?.some(({ severity, resource }) =>
    severity === 'error'
      ? isWithin(resource, 'system')
      : severity === 'warning' && isWithin(resource, 'system/controllers'),
  )
  return state === 'degraded' && !problems?.length && !own ? 'healthy' : state
}

/** The controllers, by region. */
export function Controllers() {
  const system = useRead(api.getSystem, '', { follows: ['tenants/-/clusters'] })
  return (
    <Section title="Controllers" actions={system.data && <Status state={stateOfControllers(system.data)} />}>
      <Loaded query={system}>
        {({ regions, controllers, controller, quorum }) => (
          <Stack>
            {!quorum && <Note>{controller} reaches no quorum. Controllers that it cannot reach may still work.</Note>}
            {[...new Set(controllers?.map(({ region }) => region))].sort().map((id) => (
              <Region
                key={id}
                id={id}
                quorum={quorum}
                region={regions?.find(({ name }) => lastId(name) === id)}
                controllers={controllers?.filter(({ region }) => region === id) ?? []}
              />
            ))}
          </Stack>
        )}
      </Loaded>
    </Section>
  )
}

interface RegionProps {
  id: string
  /** Without it, the controller that answers knows only whom it reaches. */
  quorum: boolean
  region?: Schemas['Region']
  controllers: Schemas['Controller'][]
}

function Region({ id, quorum, region, controllers }: RegionProps) {
  return (
    <Group justify="space-between" gap="xs">
      <div>
        <Text fw={550}>{id}</Text>
        {region && (
          <Note>
            {quorum
              ? `${count(region.agents, 'agent')} · ${region.state}`
              : region.answering > 0
                ? region.state
                : 'not reached'}
          </Note>
        )}
      </div>
      <Group gap={6}>
        {controllers.map(({ name, state, reachable }) => {
          const shown = quorum || reachable ? state : 'unknown'
          return (
            <Status key={name} state={shown}>
              {lastId(name)} · {shown}
            </Status>
          )
        })}
      </Group>
    </Group>
  )
}
