import { useNavigate } from '@tanstack/react-router'
import { Radar } from 'lucide-react'
import { api, type Schemas, useList, useRead } from '@/api'
import { useScreenName, useTenant } from '@/app/location'
import { commonName, lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { type Columns, ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section } from '@/ui/Page'
import { Detail } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { LastRun, RunScan } from './Run'
import { firstOf } from './targets'

const tones = { tls: 'ok', optional: 'warn', plaintext: 'bad', unknown: 'idle' } as const
const labels = { tls: 'TLS', optional: 'Optional TLS', plaintext: 'Plaintext', unknown: 'Unknown' }

const leavesOf = ({ certificates, otherCertificates }: Schemas['ScanEndpoint']) => [
  ...(certificates?.slice(0, 1) ?? []),
  ...(otherCertificates ?? []),
]

const columnsFor = (tenant: string, scan: string): Columns<Schemas['ScanEndpoint']> => ({
  Address: ({ address, host, missed, seenTime }) => (
    <div>
      {address}
      {!address.includes(host) && <Note>{host}</Note>}
      {missed && (
        <Note>
          Last seen <Time value={seenTime} />: {missed}
        </Note>
      )}
    </div>
  ),
  Service: ({ service, serviceConfirmed }) => service && (serviceConfirmed ? service : `${service} (by its port)`),
  Encryption: ({ encryption, protocols, weakSuites, clientAuth, missed, chainProblems }) => (
    <div>
      <Status tone={missed ? 'idle' : (weakSuites ?? chainProblems) ? 'warn' : tones[encryption]}>
        {labels[encryption]}
      </Status>
      <Note>{[...(protocols ?? []), ...(clientAuth ? [`client certificate ${clientAuth}`] : [])].join(', ')}</Note>
      {weakSuites && <Note>Weak: {weakSuites.join(', ')}</Note>}
    </div>
  ),
  Certificate: (endpoint) => (
    <div>
      {leavesOf(endpoint).map(({ sha256, subject }) => (
        <div key={sha256}>
          <NameLink name={`${tenant}/inventory/${sha256}`}>{commonName(subject) || sha256.slice(0, 12)}</NameLink>
        </div>
      ))}
      <Detail text={endpoint.problem} />
      {endpoint.chainProblems?.map((text) => (
        <Note key={text}>{text}</Note>
      ))}
    </div>
  ),
  Expires: (endpoint) => (
    <div>
      {leavesOf(endpoint).map(({ sha256, notAfter }) => (
        <div key={sha256}>
          <Time value={notAfter} />
        </div>
      ))}
    </div>
  ),
  '': ({ address, missed }) => (
    <Action
      operation={api.forgetScanResults}
      name={scan}
      label="Forget"
      title={`Forget ${address}`}
      small
      hidden={!missed}
      body={() => ({ hosts: [address] })}
      command={() => ['inventory', 'scan', 'prune', lastId(scan), address]}
    />
  ),
})

export default function ScanScreen() {
  const name = useScreenName()
  const tenant = useTenant()
  const navigate = useNavigate()
  const query = useRead(api.getScan, name)
  const endpoints = useList(api.listScanEndpoints, name, { follows: [name] })
  return (
    <Page
      title={`Scan ${lastId(name)}`}
      parent={{ label: 'Scans', name: `${tenant}/scans` }}
      actions={
        query.data && (
          <>
            <Action
              operation={api.deleteScan}
              name={name}
              label="Delete"
              title={`Delete ${lastId(name)}`}
              small
              danger
              command={() => ['inventory', 'scan', 'delete', lastId(name)]}
              onDone={() => navigate({ to: `/${tenant}/scans` })}
            />
            <RunScan scan={query.data} />
          </>
        )
      }
    >
      <Section>
        <Loaded query={query}>
          {(scan) => (
            <Facts
              facts={{
                Targets: firstOf(scan.targets),
                'Ports, where a target names none': scan.ports?.join(', '),
                Depth: scan.deep ? 'Deep' : 'Quick',
                'Last run': <LastRun scan={scan} />,
                'Not reached': firstOf(scan.runs?.[0]?.notReached),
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
          columns={columnsFor(tenant, name)}
          empty={<Empty icon={Radar} title="No open ports" />}
        />
      </Section>
    </Page>
  )
}
