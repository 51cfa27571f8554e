import { Group, Stack, Text } from '@mantine/core'
import { api, type Schemas, useRead } from '@/api'
import { count } from '@/text/format'
import { isWithin, lastId } from '@/text/names'
import { Loaded } from '@/ui/Loaded'
import { Note, Section } from '@/ui/Page'
import { Status } from '@/ui/Status'

/** The system is also degraded by problems of tenants, nodes and backups, which have their own places. */
function stateOfControllers({ state, problems, conditions }: Schemas['Status']) {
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
        {({ regions, controllers }) => (
          <Stack>
            {[...new Set(controllers?.map(({ region }) => region))].sort().map((id) => (
              <Region
                key={id}
                id={id}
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
  region?: Schemas['Region']
  controllers: Schemas['Controller'][]
}

function Region({ id, region, controllers }: RegionProps) {
  return (
    <Group justify="space-between" gap="xs">
      <div>
        <Text fw={550}>{id}</Text>
        {region && (
          <Note>
            {count(region.agents, 'agent')} · {region.state}
          </Note>
        )}
      </div>
      <Group gap={6}>
        {controllers.map(({ name, state }) => (
          <Status key={name} state={state}>
            {lastId(name)} · {state}
          </Status>
        ))}
      </Group>
    </Group>
  )
}
