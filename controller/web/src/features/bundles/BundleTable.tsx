import { Package } from 'lucide-react'
import { api, useList } from '@/api'
import { useTenant } from '@/app/location'
import { useHolds } from '@/session/permissions'
import { lastId } from '@/text/names'
import { Actor } from '@/ui/Actor'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Note } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { RenewAll } from './BundleActions'
import { purposeOf } from './bundle'

/** The state of a bundle, or of one of its versions. */
export function BundleStatus({
  state,
  renewalDue,
  noAccess,
}: {
  state: string
  renewalDue?: boolean
  noAccess?: boolean
}) {
  if (noAccess) return <Status tone="warn">No access</Status>
  if (renewalDue) return <Status tone="warn">Renewal due</Status>
  return <Status state={state} tone={state === 'ending' || state === 'creating' ? 'busy' : undefined} />
}

export function LastUse({ value }: { value: string | undefined }) {
  return value ? <Time value={value} /> : 'Not seen'
}

/** The bundles of the tenant, or of the application with this ID. */
export function BundleTable({ application }: { application?: string }) {
  const tenant = useTenant()
  const enabled = useHolds(tenant)(api.listBundles)
  const list = useList(api.listBundles, tenant, { query: { application }, enabled })
  const renews = useHolds(tenant)(api.renewBundle)
  const hint = application ? 'Create one, then give the file to your driver.' : "Create one on an application's page."
  return (
    <ListTable
      label="Bundles"
      bulk={renews && ((rows) => <RenewAll bundles={rows} />)}
      list={enabled ? list : { ...list, data: [] }}
      empty={<Empty icon={Package} title="No bundle yet" hint={hint} />}
      columns={{
        Bundle: (bundle) => (
          <>
            <NameLink name={bundle.name} />
            {!application && <Note>{bundle.application ? lastId(bundle.application) : purposeOf(bundle)}</Note>}
          </>
        ),
        Cluster: ({ cluster }) => lastId(cluster),
        State: ({ state, renewalDue, noAccess }) => (
          <BundleStatus state={state} renewalDue={renewalDue} noAccess={noAccess} />
        ),
        Owner: ({ owner }) => <Actor actor={owner} />,
        Expires: ({ expireTime }) => <Time value={expireTime} />,
        'Last use': ({ lastUseTime }) => <LastUse value={lastUseTime} />,
      }}
    />
  )
}
