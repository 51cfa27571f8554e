import { SearchX } from 'lucide-react'
import { api, type Schemas, useList } from '@/api'
import { useTenant } from '@/app/location'
import { commonName, lastId } from '@/text/names'
import { Actor } from '@/ui/Actor'
import { type Columns, ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Note } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Expiry, Time } from '@/ui/Time'

type Item = Schemas['InventoryItem']

export const tones = { managed: 'ok', issued: 'busy', unmanaged: 'warn' } as const

export function titleOf({ subject, dns, sha256 }: Item): string {
  return commonName(subject) || dns?.[0] || sha256.slice(0, 12)
}

export function placeOf({ source, resource, location }: Schemas['InventoryUse']): string {
  return source === 'network' ? location : `${lastId(resource)}: ${location}`
}

export function ItemStatus({ item }: { item: Item }) {
  return item.revoked ? <Status state="revoked" /> : <Status state={item.status} tone={tones[item.status]} />
}

export function ownerOf({ owners, application, cluster }: Item) {
  const name = application || cluster
  return owners?.length ? <Actor actor={owners} /> : name && <NameLink name={name} />
}

const columns: Columns<Item> = {
  Certificate: (item) => <NameLink name={item.name}>{titleOf(item)}</NameLink>,
  Status: (item) => (
    <>
      <ItemStatus item={item} />
      {item.missing && <Note>Incomplete</Note>}
    </>
  ),
  Owner: ownerOf,
  'Used at': ({ uses, useCount }) => (
    <>
      {uses?.[0] ? placeOf(uses[0]) : 'Not seen'}
      {useCount > 1 && <Note>and {useCount - 1} more</Note>}
    </>
  ),
  Since: ({ since }) => <Time value={since} />,
  Expires: ({ notBefore, notAfter }) => <Expiry value={notAfter} from={notBefore} />,
}

/** The collections whose changes alter the inventory. */
export function sourcesOf(tenant: string): string[] {
  return [`${tenant}/scans`, `${tenant}/certificates`]
}

export function Items({ filter, ownSearch }: { filter: string; ownSearch?: boolean }) {
  const tenant = useTenant()
  const items = useList(api.listInventory, tenant, { query: { filter, pageSize: 25 }, follows: sourcesOf(tenant) })
  const empty = <Empty icon={SearchX} title="No certificates" />
  return (
    <ListTable
      label="Certificates"
      ownSearch={ownSearch}
      values={{ Status: ({ status, revoked }) => (revoked ? 'revoked' : status) }}
      list={items}
      columns={columns}
      empty={empty}
    />
  )
}
