import { Group } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { Hourglass } from 'lucide-react'
import { api, useList } from '@/api'
import { useFilters } from '@/app/location'
import { useHolds } from '@/session/permissions'
import { useTenants } from '@/session/tenants'
import { exactTime, filterValue } from '@/text/format'
import { ancestor } from '@/text/names'
import { Actor } from '@/ui/Actor'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { ChoiceFilter } from '@/ui/FilterBar'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section } from '@/ui/Page'
import { Detail } from '@/ui/Prose'
import { Expiry, Time } from '@/ui/Time'

const renewers = { person: 'A person', use: 'Its use', csm: 'CSM', none: 'Meant to end' }

export default function ExpiriesScreen() {
  const [{ renewedBy, within }] = useFilters()
  const tenant = `tenants/${useTenants().current}`
  const hasCalendar = useHolds(tenant)(api.getExpiryCalendar)
  const terms = [renewedBy && `renewedBy=${filterValue(renewedBy)}`, within && `expireTime<${filterValue(within)}`]
  const items = useList(api.listExpiringItems, '', {
    query: { filter: terms.filter(Boolean).join(' AND ') },
    follows: [''],
  })
  return (
    <Page
      title="What expires"
      description={
        <>
          CAs, identities, logins, keys and exceptions in all tenants.{' '}
          {hasCalendar && (
            <Link to={`/${tenant}/certificates`} search={{ scope: 'inventory', calendar: 'shown' }}>
              See the certificates in a calendar.
            </Link>
          )}
        </>
      }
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
            What: ({ kind, label, resource }) => (
              <div>
                {label}
                <Note>
                  {kind === 'exception' ? (
                    <NameLink name={`${ancestor(resource, 'tenants')}/findings`}>Findings</NameLink>
                  ) : (
                    <NameLink name={resource} />
                  )}
                </Note>
              </div>
            ),
            Expires: ({ expireTime, renewedBy }) => (
              <div>
                {renewedBy === 'person' ? <Expiry value={expireTime} /> : <Time value={expireTime} />}
                <Note>{exactTime(expireTime)}</Note>
              </div>
            ),
            'Last used': ({ lastUseTime }) => (lastUseTime ? <Time value={lastUseTime} /> : 'Unknown'),
            'Renewed by': ({ renewedBy, remedy }) => (
              <div>
                {renewers[renewedBy]}
                <Detail text={remedy} />
              </div>
            ),
            Owner: ({ owners }) => <Actor actor={owners} />,
          }}
        />
      </Section>
    </Page>
  )
}
