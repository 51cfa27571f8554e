import { Text } from '@mantine/core'
import { api, type Schemas, useList } from '@/api'
import { useHolds } from '@/session/permissions'
import { label } from '@/text/format'
import { ancestor, commonName, shortName } from '@/text/names'
import { Note, Section } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { Timeline, TimelineItem } from '@/ui/Timeline'
import { type Certificate, titleOf } from './describe'

type Issuer = Schemas['Issuer']

/** The named issuer and its parents, root first. */
function pathTo(name: string, issuers: Issuer[]): Issuer[] {
  const issuer = issuers.find((candidate) => candidate.name === name)
  return issuer
    ? [
        ...pathTo(
          issuer.parent,
          issuers.filter((other) => other !== issuer),
        ),
        issuer,
      ]
    : []
}

export function Chain({ certificate }: { certificate: Certificate }) {
  const tenant = ancestor(certificate.name, 'tenants')
  const authorities = useList(api.listAuthorities, tenant, {
    query: { pageSize: 1000 },
    enabled: useHolds(tenant)(api.listAuthorities),
  }).data
  const path = pathTo(certificate.issuer, authorities?.flatMap(({ issuers }) => issuers ?? []) ?? [])
  return (
    <Section title="Chain">
      <Timeline label="Chain, from the root">
        {path.map(({ name, subject, kind, notAfter }) => (
          <TimelineItem key={name}>
            <Text fw={550}>{commonName(subject)}</Text>
            <Note>
              {label(kind)} CA {shortName(name)} · expires <Time value={notAfter} />
            </Note>
          </TimelineItem>
        ))}
        {path.length === 0 && <TimelineItem>Issuing CA {shortName(certificate.issuer)}</TimelineItem>}
        <TimelineItem tone={certificate.state === 'active' ? 'ok' : 'bad'}>
          <Text fw={550}>{titleOf(certificate)}</Text>
          <Note>
            This certificate · expires <Time value={certificate.notAfter} />
          </Note>
        </TimelineItem>
      </Timeline>
    </Section>
  )
}
