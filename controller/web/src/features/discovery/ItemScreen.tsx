import { Table } from '@mantine/core'
import { api, useRead } from '@/api'
import { useScreenName, useTenant } from '@/app/location'
import { capitalize } from '@/text/format'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Page, Section } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { ItemStatus, ownerOf, placeOf, sourcesOf, titleOf } from './Items'

export default function ItemScreen() {
  const query = useRead(api.getInventoryItem, useScreenName(), { follows: sourcesOf(useTenant()) })
  return (
    <Page
      title={query.data ? titleOf(query.data) : 'Certificate'}
      parent={{ label: 'Inventory', name: `${useTenant()}/certificates`, filters: { scope: 'inventory' } }}
    >
      <Loaded query={query}>
        {(item) => (
          <>
            <Section>
              <Facts
                facts={{
                  Status: <ItemStatus item={item} />,
                  Owner: ownerOf(item),
                  Names: [...(item.dns ?? []), ...(item.ips ?? []), ...(item.uris ?? [])].join(', '),
                  Subject: item.subject,
                  Issuer: item.issuer,
                  Key: item.keyAlgorithm,
                  ...(item.missing && { Missing: capitalize(item.missing) }),
                  Expires: <Time value={item.notAfter} />,
                  'SHA-256': item.certificate ? (
                    <NameLink name={item.certificate}>{item.sha256}</NameLink>
                  ) : (
                    item.sha256
                  ),
                }}
              />
            </Section>
            <Section title={`Used in ${item.useCount} ${item.useCount === 1 ? 'place' : 'places'}`}>
              <Table aria-label="Places">
                <Table.Tbody>
                  {item.uses?.map((use) => (
                    <Table.Tr key={`${use.source} ${use.resource} ${use.location} ${use.entry}`}>
                      <Table.Td>{capitalize(use.source)}</Table.Td>
                      <Table.Td>
                        <NameLink name={use.resource}>{placeOf(use)}</NameLink>
                      </Table.Td>
                      <Table.Td>
                        First seen <Time value={use.since} />
                      </Table.Td>
                    </Table.Tr>
                  ))}
                </Table.Tbody>
              </Table>
            </Section>
          </>
        )}
      </Loaded>
    </Page>
  )
}
