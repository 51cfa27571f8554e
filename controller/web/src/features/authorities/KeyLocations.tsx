import { api, useList } from '@/api'
import { useCan } from '@/session/permissions'
import { DataTable } from '@/ui/DataTable'
import { ProblemNotice } from '@/ui/Notice'
import { Section } from '@/ui/Page'
import { Detail, Prose } from '@/ui/Prose'

/** The IDs in a full name, as `csm key locations` shows them. */
const shortOwner = (name: string) =>
  name.replace(/^system\/(authorities|controllers)\//, '').replace(/(tenants|authorities|issuers|clusters)\//g, '')

/** Where each private key of the system is. It is left out for a user who has no role on the system. */
export function KeyLocations() {
  const allowed = useCan(api.listKeyLocations, '')
  const keys = useList(api.listKeyLocations, '', { follows: ['system'], enabled: allowed })
  if (!allowed) return null
  return (
    <Section title="Private keys" description="Where CSM put each key, for all tenants.">
      {keys.error && <ProblemNotice error={keys.error} />}
      <DataTable
        label="Private keys"
        rows={keys.data ?? []}
        rowKey={(key) => [key.owner, key.purpose, key.algorithm].join(' ')}
        columns={{
          Purpose: ({ purpose }) => purpose,
          Owner: ({ owner, algorithm }) => (
            <>
              {shortOwner(owner)}
              <Detail text={algorithm ?? ''} />
            </>
          ),
          Place: ({ place, detail }) => (
            <>
              {place}
              <Detail text={detail ?? ''} />
            </>
          ),
          'Why outside an HSM or Vault': ({ reason }) => <Prose text={reason ?? ''} />,
        }}
      />
    </Section>
  )
}
