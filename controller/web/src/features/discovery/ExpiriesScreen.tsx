import { Group } from '@mantine/core'
import { Hourglass } from 'lucide-react'
import { api, useList } from '@/api'
import { useFilters } from '@/app/location'
import { filterValue } from '@/text/format'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { ChoiceFilter } from '@/ui/FilterBar'
import { Note, Page, Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Time } from '@/ui/Time'

const renewers = { person: 'A person', use: 'Its use', csm: 'CSM', none: 'Meant to end' }

export default function ExpiriesScreen() {
  const [{ renewedBy, within }] = useFilters()
  const terms = [renewedBy && `renewedBy=${filterValue(renewedBy)}`, within && `expireTime<${filterValue(within)}`]
  const items = useList(api.listExpiringItems, '', {
    query: { filter: terms.filter(Boolean).join(' AND ') },
    follows: [''],
  })
  return (
    <Page
      title="What expires"
      description="CAs, identities, logins, keys and exceptions in all tenants. The inventory has the certificates of applications."
    >
      <Section>
        <Group gap="xs" mb="lg">
          <ChoiceFilter param="renewedBy" label="Renewed by" choices={{ '': 'Any renewal', ...renewers }} />
          <ChoiceFilter
            param="within"
            label="Expires"
            choices={{ '': 'At any time', '30d': 'Within 30 days', '90d': 'Within 90 days', '365d': 'Within a year' }}
          />
        </Group>
        <ListTable
          label="What expires"
          list={items}
          empty={<Empty icon={Hourglass} title="Nothing matches" />}
          columns={{
            What: ({ label, resource }) => (
              <div>
                {label}
                <Note>{resource}</Note>
              </div>
            ),
            Expires: ({ expireTime }) => (
              <div>
                <Time value={expireTime} />
                <Note>{expireTime.slice(0, 10)}</Note>
              </div>
            ),
            'Last used': ({ lastUseTime }) => (lastUseTime ? <Time value={lastUseTime} /> : 'Unknown'),
            'Renewed by': ({ renewedBy, remedy }) => (
              <div>
                {renewers[renewedBy]}
                {remedy && (
                  <Note>
                    <Prose text={remedy} />
                  </Note>
                )}
              </div>
            ),
            Owner: ({ owners }) => owners?.join(', '),
          }}
        />
      </Section>
    </Page>
  )
}
