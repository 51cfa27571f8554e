import { Gauge } from 'lucide-react'
import type { ReactNode } from 'react'
import { api, type ResultOf, useRead } from '@/api'
import { useFilters, useTenant } from '@/app/location'
import { duration } from '@/text/format'
import { type Columns, DataTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { ChoiceFilter } from '@/ui/FilterBar'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Page, Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Status } from '@/ui/Status'

type Level = NonNullable<ResultOf<'getServiceLevels'>['clusters']>[number]

// Rounding down keeps an outage from showing as 100 %.
const percent = (value: number, digits: number) => `${Math.floor(value * 10 ** digits + 1e-6) / 10 ** digits} %`
const seconds = (value = 0) => (value < 60 ? `${value.toFixed(1)} s` : duration(value * 1000))

const availability: Columns<Level> = {
  Availability: ({ availability }) => (availability === undefined ? 'Not measured' : percent(availability, 3)),
  'Error budget left': ({ errorBudgetLeft: left }) =>
    left !== undefined && (
      <Status tone={left < 0 ? 'bad' : left < 25 ? 'warn' : 'ok'}>{left < 0 ? 'Used up' : percent(left, 0)}</Status>
    ),
}

const renewals: Columns<Level> = {
  Renewals: ({ renewals, failedRenewals }) => `${renewals}${failedRenewals ? `, ${failedRenewals} failed` : ''}`,
  'Mean time to renew': (level) => level.renewals > 0 && seconds(level.meanRenewalSeconds),
  Longest: (level) => level.renewals > 0 && seconds(level.longestRenewalSeconds),
}

const figures: Columns<Level> = {
  Availability: (level) => level.availability,
  'Error budget left': (level) => level.errorBudgetLeft,
  'Mean time to renew': (level) => level.meanRenewalSeconds,
  Longest: (level) => level.longestRenewalSeconds,
}

export default function ServiceLevelsScreen() {
  const tenant = useTenant()
  const [{ month, objective }] = useFilters()
  const report = useRead(api.getServiceLevels, tenant, {
    query: { month, objective: objective ? Number(objective) : undefined },
    follows: [tenant],
  })
  const months = Object.fromEntries((report.data?.months ?? []).map((month) => [month, month]))
  const filters = (
    <>
      <ChoiceFilter param="month" label="Month" choices={{ '': 'This month', ...months }} />
      <ChoiceFilter
        param="objective"
        label="Objective"
        choices={{ '': 'Objective 99.9 %', 99.5: 'Objective 99.5 %', 99.99: 'Objective 99.99 %' }}
      />
    </>
  )
  const named = (level: Level): ReactNode => <NameLink name={level.name} />
  return (
    <Page
      title="Service levels"
      description={
        <Prose text="Availability and time to renew, by UTC month. The terms are defined in docs/guides/monitoring.md#service-levels" />
      }
      actions={filters}
    >
      <Loaded query={report}>
        {({ controlPlane, tenants, clusters }) => (
          <>
            {controlPlane && (
              <Section title="Control plane">
                <DataTable
                  label="Control plane"
                  rows={[controlPlane]}
                  columns={{
                    Service: () => 'Controllers',
                    ...availability,
                    Unavailable: (level) => duration(level.unavailableSeconds * 1000),
                  }}
                />
              </Section>
            )}
            {!!tenants?.length && (
              <Section title="Tenant">
                <DataTable label="Tenant" rows={tenants} columns={{ Tenant: named, ...availability, ...renewals }} />
              </Section>
            )}
            <Section title="Clusters">
              {clusters?.length ? (
                <DataTable
                  label="Clusters"
                  values={figures}
                  rows={clusters}
                  columns={{ Cluster: named, ...availability, ...renewals }}
                />
              ) : (
                <Empty
                  icon={Gauge}
                  title="Nothing was measured in this month"
                  hint="The controllers add figures once a minute."
                />
              )}
            </Section>
          </>
        )}
      </Loaded>
    </Page>
  )
}
