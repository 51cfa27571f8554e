import { List } from '@mantine/core'
import { api, type Schemas, useRead } from '@/api'
import { useTenant } from '@/app/location'
import { splitList } from '@/text/format'
import { lastId, shortName } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { Page, Section } from '@/ui/Page'
import { useRegions } from '@/ui/pick'

type Residency = Schemas['Residency']

export default function ResidencyScreen() {
  const tenant = useTenant()
  const residency = useRead(api.getResidency, tenant, { follows: [tenant] })
  return (
    <Page
      title={`Residency of ${lastId(tenant)}`}
      description="Where the tenant's keys open, and what every controller can read."
      actions={residency.data && <Actions tenant={tenant} regions={residency.data.regions ?? []} />}
    >
      <Loaded query={residency}>{(data) => <Details residency={data} />}</Loaded>
    </Page>
  )
}

function Details({ residency }: { residency: Residency }) {
  const bound = Boolean(residency.regions?.length)
  const once = bound ? '' : ', once it is bound'
  const left = (residency.exposedIssuers ?? []).map(
    ({ name, remedy }) => `The key of ${shortName(name)} was readable in other regions: ${remedy}`,
  )
  if (bound && residency.readableCertificates > 0) {
    left.push(`Application certificates that are readable until they are archived: ${residency.readableCertificates}`)
  }
  const holders = residency.holders?.map(({ controller, ready }) => (ready ? controller : `${controller} (not ready)`))
  return (
    <>
      <Section>
        <Facts
          facts={{
            Regions: bound ? residency.regions?.join(', ') : 'Not bound',
            'Controllers with its keys': bound ? holders?.join(', ') || 'None' : 'All',
          }}
        />
      </Section>
      <Lines title="Not finished" lines={residency.pending} />
      <Lines title="Left from before the binding" lines={left} />
      <Lines title={`Readable only in its regions${once}`} lines={residency.protected?.map(({ what }) => what)} />
      <Lines title={`Readable on every controller${once}`} lines={residency.readable?.map(({ what }) => what)} />
    </>
  )
}

function Lines({ title, lines }: { title: string; lines?: string[] | null }) {
  if (!lines?.length) return null
  return (
    <Section title={title}>
      <List size="sm" spacing="xs">
        {[...new Set(lines)].map((line) => (
          <List.Item key={line}>{line}</List.Item>
        ))}
      </List>
    </Section>
  )
}

function Actions({ tenant, regions }: { tenant: string; regions: string[] }) {
  const id = lastId(tenant)
  const etag = useRead(api.getTenant, tenant).data?.etag
  return (
    <>
      <Action
        operation={api.bindTenant}
        name={tenant}
        label="Unbind"
        title={`Unbind ${id}`}
        danger
        hidden={regions.length === 0}
        fields={[reasonField]}
        body={({ reason = '' }) => ({ regions: [], reason })}
        command={({ reason = '' }) => ['tenant', 'unbind', id, ['--reason', reason]]}
      />
      <Action
        operation={api.bindTenant}
        name={tenant}
        label="Set regions"
        edits={{ etag }}
        title={`Bind ${id}`}
        primary
        fields={[
          {
            key: 'regions',
            label: 'Regions',
            type: 'list',
            pick: useRegions,
            placeholder: 'eu-west, eu-north',
            required: true,
            initial: regions.join('\n'),
          },
          reasonField,
        ]}
        body={({ regions, reason = '' }) => ({ regions: splitList(regions), reason })}
        command={({ regions, reason = '' }) => [
          'tenant',
          'bind',
          id,
          ['--regions', splitList(regions).join(',') || 'REGION'],
          ['--reason', reason],
        ]}
      />
    </>
  )
}
