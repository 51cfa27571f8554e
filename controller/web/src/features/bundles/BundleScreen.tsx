import { Tabs } from '@mantine/core'
import { api, useRead } from '@/api'
import { useScreenName, useTenant } from '@/app/location'
import { SelfRenewal } from '@/features/applications/SelfRenewal'
import { lastId } from '@/text/names'
import { Actor } from '@/ui/Actor'
import { CodeBlock } from '@/ui/CodeBlock'
import { DataTable } from '@/ui/DataTable'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Findings } from '@/ui/Notice'
import { Note, Page, Section } from '@/ui/Page'
import { Detail } from '@/ui/Prose'
import { Time } from '@/ui/Time'
import { DownloadBundle, NextForOwner, RenewBundle, ReplaceLeaked, RevokeBundle } from './BundleActions'
import { BundleStatus, LastUse } from './BundleTable'
import type { Bundle } from './bundle'
import { purposeOf } from './bundle'
import { snippetsOf } from './snippets'

const logins = { certificate: 'With its certificate', password: 'With a generated password', none: 'None' }

export default function BundleScreen() {
  const name = useScreenName()
  const tenant = useTenant()
  // The proofs and the last use belong to the cluster's database roles.
  const query = useRead(api.getBundle, name, { follows: [`${tenant}/clusters`] })
  const bundle = query.data
  return (
    <Page
      title={lastId(name)}
      parent={{ label: 'Bundles', name: `${tenant}/bundles` }}
      status={bundle && <BundleStatus state={bundle.state} renewalDue={bundle.renewalDue} noAccess={bundle.noAccess} />}
      actions={
        bundle && (
          <>
            <RevokeBundle bundle={bundle} />
            <ReplaceLeaked bundle={bundle} />
            <RenewBundle bundle={bundle} />
            <DownloadBundle bundle={bundle} />
          </>
        )
      }
    >
      <Loaded query={query}>
        {(bundle) => (
          <>
            <NextForOwner bundle={bundle} />
            <Findings findings={bundle.warnings?.map((message) => ({ message }))} />
            <Versions bundle={bundle} />
            {bundle.state === 'active' && <Connect name={name} />}
            {bundle.state === 'active' && bundle.application && (
              <SelfRenewal application={bundle.application} file={`secure-connect-${lastId(name)}.zip`} />
            )}
            <Section title="Access">
              <Facts
                facts={{
                  Application: bundle.application ? <NameLink name={bundle.application} /> : purposeOf(bundle),
                  Cluster: lastId(bundle.cluster),
                  Owner: <Actor actor={bundle.owner} />,
                  'Database roles': bundle.roles?.join(', '),
                  Login: logins[bundle.login],
                  JMX: bundle.jmx ? 'Full control of the nodes' : 'No login',
                  'Renew from': bundle.renewalDue ? 'Now' : bundle.renewTime && <Time value={bundle.renewTime} exact />,
                }}
              />
            </Section>
          </>
        )}
      </Loaded>
    </Page>
  )
}

function Versions({ bundle }: { bundle: Bundle }) {
  return (
    <Section title="Versions" description="Each version can be downloaded once. Download it within 24 hours.">
      <DataTable
        label="Versions"
        rows={[...(bundle.versions ?? [])].reverse()}
        rowKey={({ number }) => number}
        columns={{
          Version: ({ number, role }) => (
            <>
              {number}
              <Note>{role}</Note>
            </>
          ),
          State: ({ state, detail, leaked }) => (
            <>
              <BundleStatus state={state} />
              {leaked && <Note>Reported as leaked</Note>}
              <Detail text={detail} />
            </>
          ),
          Downloaded: ({ downloadTime }) => (downloadTime ? <Time value={downloadTime} /> : 'No'),
          Ends: ({ expireTime }) => <Time value={expireTime} />,
          'Last use': ({ lastUseTime }) => <LastUse value={lastUseTime} />,
          '': ({ number }) => <RevokeBundle bundle={bundle} version={number} />,
        }}
      />
    </Section>
  )
}

function Connect({ name }: { name: string }) {
  const query = useRead(api.getBundleConnection, name, { follows: [name] })
  const direct = query.data?.gateway === false
  return (
    <Section
      title="Connect"
      description={direct ? 'No gateway serves this file, so the code connects straight to the nodes.' : undefined}
    >
      <Loaded query={query}>
        {(connection) => <Snippets snippets={snippetsOf(`secure-connect-${lastId(name)}.zip`, connection)} />}
      </Loaded>
    </Section>
  )
}

function Snippets({ snippets }: { snippets: [string, string][] }) {
  return (
    <Tabs defaultValue="Python">
      <Tabs.List mb="sm" aria-label="Driver">
        {snippets.map(([driver]) => (
          <Tabs.Tab key={driver} value={driver}>
            {driver}
          </Tabs.Tab>
        ))}
      </Tabs.List>
      {snippets.map(([driver, code]) => (
        <Tabs.Panel key={driver} value={driver}>
          <CodeBlock label="code" code={code} />
        </Tabs.Panel>
      ))}
    </Tabs>
  )
}
