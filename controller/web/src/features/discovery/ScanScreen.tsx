import { Radar } from 'lucide-react'
import { api, type Schemas, useList, useRead } from '@/api'
import { useScreenName, useTenant } from '@/app/location'
import { lastId } from '@/text/names'
import { type Columns, ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { LastRun, RunScan } from './Run'

const tones = { tls: 'ok', optional: 'warn', plaintext: 'bad', unknown: 'idle' } as const
const labels = { tls: 'TLS', optional: 'Optional TLS', plaintext: 'Plaintext', unknown: 'Unknown' }

const columnsFor = (tenant: string): Columns<Schemas['ScanEndpoint']> => ({
  Address: ({ address }) => address,
  Service: ({ service, serviceConfirmed }) => service && (serviceConfirmed ? service : `${service} (by its port)`),
  Encryption: ({ encryption, protocols, weakSuites, clientAuth }) => (
    <div>
      <Status tone={weakSuites ? 'warn' : tones[encryption]}>{labels[encryption]}</Status>
      <Note>{[...(protocols ?? []), ...(clientAuth ? [`client certificate ${clientAuth}`] : [])].join(', ')}</Note>
      {weakSuites && <Note>Weak: {weakSuites.join(', ')}</Note>}
    </div>
  ),
  Certificate: ({ certificates, problem }) => {
    const leaf = certificates?.[0]
    return (
      <>
        {leaf && (
          <NameLink name={`${tenant}/inventory/${leaf.sha256}`}>{leaf.subject || leaf.sha256.slice(0, 12)}</NameLink>
        )}
        {problem && <Note>{problem}</Note>}
      </>
    )
  },
  Expires: ({ certificates }) => certificates?.[0] && <Time value={certificates[0].notAfter} />,
})

export default function ScanScreen() {
  const name = useScreenName()
  const tenant = useTenant()
  const query = useRead(api.getScan, name)
  const endpoints = useList(api.listScanEndpoints, name, { follows: [name] })
  return (
    <Page title={`Scan ${lastId(name)}`} actions={query.data && <RunScan scan={query.data} />}>
      <Section>
        <Loaded query={query}>
          {(scan) => (
            <Facts
              facts={{
                Targets: scan.targets?.join(', '),
                Ports: scan.ports?.join(', '),
                'Last run': <LastRun scan={scan} />,
                'Not reached': scan.runs?.[0]?.notReached?.join(', '),
                Skipped: scan.runs?.[0]?.skips?.join('; '),
                'Next run': scan.nextRunTime && <Time value={scan.nextRunTime} />,
              }}
            />
          )}
        </Loaded>
      </Section>
      <Section title="Open ports">
        <ListTable
          label="Open ports"
          list={endpoints}
          columns={columnsFor(tenant)}
          empty={<Empty icon={Radar} title="No open ports" />}
        />
      </Section>
    </Page>
  )
}
