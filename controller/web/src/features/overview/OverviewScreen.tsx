import { Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { api, useList } from '@/api'
import { useTenant } from '@/app/location'
import { ClusterTable } from '@/features/clusters/ClusterTable'
import { diagnosisOptions } from '@/session/diagnosis'
import { useHolds } from '@/session/permissions'
import { count } from '@/text/format'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Notice } from '@/ui/Notice'
import { Page, Section, SideBySide } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Controllers } from './Controllers'
import { causesOf } from './causes'
import { Expiries } from './Expiries'
import { Ledger } from './Ledger'
import { NextSteps } from './NextSteps'
import { Verdict } from './Verdict'
import { Waiting } from './Waiting'

export default function OverviewScreen() {
  const tenant = useTenant()
  const holds = useHolds(tenant)
  const diagnosis = useQuery(diagnosisOptions(tenant))
  const clusters = useList(api.listClusters, tenant, { query: { pageSize: 10 }, enabled: holds(api.listClusters) })
  const causes = causesOf(diagnosis.data?.findings ?? [])
  // Many clusters push the verdict off the screen.
  const critical = causes.filter(({ findings }) => findings[0].severity === 'critical').length
  return (
    <Page title="Overview" status={critical > 0 && <Status tone="bad">{count(critical, 'critical problem')}</Status>}>
      {holds(api.grantTenantRole) && clusters.data?.every(({ nodes }) => nodes === 0) && (
        <Notice tone="busy" title="New here?">
          <Text>
            The <NameLink name={`${tenant}/setup`}>setup checklist</NameLink> leads from the first CA to the first
            cluster.
          </Text>
        </Notice>
      )}
      {holds(api.listClusters) && (
        <Section title="Clusters">
          <ClusterTable clusters={clusters} />
        </Section>
      )}
      <Section>
        <Loaded query={diagnosis}>{(data) => <Verdict diagnosis={data} causes={causes} />}</Loaded>
      </Section>
      <Waiting />
      <SideBySide
        main={
          <>
            <NextSteps causes={causes} omitted={diagnosis.data?.omitted} />
            {holds(api.getSystem) && <Controllers />}
            {holds(api.getLedger) && <Ledger />}
          </>
        }
        side={holds(api.listExpiries) && <Expiries tenant={tenant} />}
      />
    </Page>
  )
}
