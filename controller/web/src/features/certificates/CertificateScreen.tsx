import { Text } from '@mantine/core'
import { api, useRead } from '@/api'
import { useScreenName, useTenant } from '@/app/location'
import { label } from '@/text/format'
import { ancestor, commonName, lastId } from '@/text/names'
import { Actor } from '@/ui/Actor'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Notice } from '@/ui/Notice'
import { Page, Section, SideBySide } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { Chain } from './Chain'
import { Custody } from './Custody'
import { DownloadCertificate } from './DownloadCertificate'
import { DriverSetup } from './DriverSetup'
import { type Certificate, namesOf, titleOf } from './describe'
import { Revoke } from './Revoke'

export default function CertificateScreen() {
  const name = useScreenName()
  const tenant = useTenant()
  const query = useRead(api.getCertificate, name)
  const certificate = query.data
  const application = certificate?.application
  const owner = certificate?.node || application
  return (
    <Page
      title={certificate ? titleOf(certificate) : 'Certificate'}
      parent={{ label: 'Certificates', name: `${tenant}/certificates` }}
      status={certificate && <Status state={certificate.state} />}
      description={
        owner && (
          <>
            Belongs to the {application ? 'application' : 'node'} <NameLink name={owner} />
          </>
        )
      }
      actions={
        certificate && (
          <>
            <DownloadCertificate certificate={certificate} owner={owner} />
            <Revoke certificate={certificate} owner={owner} />
          </>
        )
      }
    >
      <Loaded query={query}>
        {(certificate) => (
          <>
            {certificate.state === 'revoked' && (
              <Notice tone="bad" title={`Revoked: ${label(certificate.revokeReason ?? 'unspecified')}`}>
                <Text>
                  <Time value={certificate.revokeTime} exact />
                </Text>
              </Notice>
            )}
            <SideBySide
              main={
                <>
                  {!certificate.node && certificate.state === 'active' && (
                    <DriverSetup certificate={certificate} owner={owner} />
                  )}
                  <Details certificate={certificate} />
                </>
              }
              side={
                <>
                  <Chain certificate={certificate} />
                  <Custody certificate={certificate} />
                </>
              }
            />
          </>
        )}
      </Loaded>
    </Page>
  )
}

function Details({ certificate }: { certificate: Certificate }) {
  const { subject, template, templateVersion, policies } = certificate
  const names = namesOf(certificate)
  return (
    <Section title="Details">
      <Facts
        facts={{
          Subject: subject !== `CN=${commonName(subject)}` && subject,
          Names: names.length > 0 && names.map((name) => <div key={name}>{name}</div>),
          'Valid from': <Time value={certificate.notBefore} exact />,
          Expires: <Time value={certificate.notAfter} exact />,
          Renewal: certificate.renewTime && <Time value={certificate.renewTime} exact />,
          Key: certificate.algorithm,
          Authority: lastId(ancestor(certificate.issuer, 'authorities')),
          Template: templateVersion ? `${template}, version ${templateVersion}` : template,
          Policies: policies?.join(', '),
          'Requested by': <Actor actor={certificate.actor} />,
          Serial: <code>{certificate.serial}</code>,
          'SHA-256': <code>{certificate.uid}</code>,
        }}
      />
    </Section>
  )
}
