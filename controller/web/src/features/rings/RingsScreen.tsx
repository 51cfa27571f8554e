import { api, useList } from '@/api'
import { useTenant } from '@/app/location'
import { Page, Section } from '@/ui/Page'
import { RingTable } from './RingTable'

export default function RingsScreen() {
  const clusters = useList(api.listClusters, useTenant())
  return (
    <Page title="Rings" description="The Cassandra clusters whose certificates CSM manages.">
      <Section>
        <RingTable clusters={clusters} />
      </Section>
    </Page>
  )
}
