import { Button, Group } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { Download } from 'lucide-react'
import { api, download, type Schemas, useRead } from '@/api'
import { useScreenName, useTenant } from '@/app/location'
import { label } from '@/text/format'
import { commonName, lastId, shortName } from '@/text/names'
import { Action, optionalReasonField, reasonField } from '@/ui/Action'
import { DataTable } from '@/ui/DataTable'
import { saveFile } from '@/ui/download'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section } from '@/ui/Page'
import { RemedyButton } from '@/ui/remedy/RemedyButton'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { AddIssuer } from './CreateAuthority'
import { CrossCertificates } from './CrossCertificates'
import { describeAuthority, Hierarchy, titleOfIssuer } from './Hierarchy'
import { SignerSections } from './Signer'

export default function AuthorityScreen() {
  const name = useScreenName()
  const tenant = useTenant()
  const id = lastId(name)
  const query = useRead(api.getAuthority, name)
  return (
    <Page
      title={id}
      parent={{ label: 'Authorities', name: `${tenant}/authorities` }}
      status={query.data && <Status state={query.data.state} />}
      description={query.data && describeAuthority(query.data)}
      actions={
        query.data && (
          <>
            <Button
              renderRoot={(props) => <Link {...props} to={`/${tenant}/certificates`} search={{ authority: id }} />}
              variant="default"
            >
              Issued certificates
            </Button>
            <Action
              operation={api.getAnchors}
              name={name}
              label="Download the root"
              icon={Download}
              description="Clients need this PEM file to verify the certificates of this authority."
              run={async () => saveFile(`${id}-root.pem`, await download(api.getAnchors, name))}
              command={() => ['api', 'GET', `/v1/${name}:anchors`]}
            />
          </>
        )
      }
    >
      <Loaded query={query}>
        {(authority) => (
          <>
            {authority.noKey && <SignerSections authority={name} />}
            <Section title="Hierarchy">
              <Hierarchy authority={authority} />
            </Section>
            <Section
              title="CA certificates"
              actions={authority.issuers?.some(canSignCAs) && <AddIssuer authority={name} />}
            >
              <Issuers issuers={authority.issuers ?? []} />
            </Section>
            <CrossCertificates authority={name} />
            <Section
              title="Used by"
              description={
                authority.usedBy?.some(({ kind, name }) => kind === 'certificate' && !name) &&
                'Only some of the certificates are listed.'
              }
            >
              <Uses uses={authority.usedBy ?? []} />
            </Section>
          </>
        )}
      </Loaded>
    </Page>
  )
}

/** A CA whose key is held outside CSM can neither add nor renew an issuing CA. */
const canSignCAs = ({ kind, keys }: Schemas['Issuer']) => (kind === 'root' || kind === 'intermediate') && !!keys?.length

function Uses({ uses }: { uses: Schemas['AuthorityUse'][] }) {
  if (uses.length === 0) return <Note>Nothing in CSM uses this authority.</Note>
  return (
    <DataTable
      label="Uses"
      rows={uses.map((use) => ({ use, name: `${use.kind} ${use.name ?? use.remedy}` }))}
      columns={{
        Kind: ({ use }) => (use.kind === 'cluster' ? 'Cluster' : label(use.kind)),
        Name: ({ use }) => use.detail ?? <NameLink name={use.name} />,
        'To move it to the authority NEW': ({ use }) => <code>{use.remedy}</code>,
        '': ({ use }) => <RemedyButton command={use.command} />,
      }}
    />
  )
}

function Issuers({ issuers }: { issuers: Schemas['Issuer'][] }) {
  return (
    <DataTable
      label="CA certificates"
      rows={issuers}
      columns={{
        CA: (issuer) => (
          <>
            {titleOfIssuer(issuer)}
            <Note>{issuer.keys?.length ? commonName(issuer.subject) : lastId(issuer.name)}</Note>
          </>
        ),
        'SHA-256': ({ sha256 }) => <code>{sha256}</code>,
        Expires: ({ notAfter }) => <Time value={notAfter} exact />,
        '': (issuer) => <IssuerActions issuer={issuer} parent={issuers.find(({ name }) => name === issuer.parent)} />,
      }}
    />
  )
}

function IssuerActions({ issuer, parent }: { issuer: Schemas['Issuer']; parent?: Schemas['Issuer'] }) {
  const { name, kind, state, vaultParent } = issuer
  const signs = kind === 'issuing' && state === 'active'
  const canBeRenewed = !!vaultParent || (!!parent && canSignCAs(parent))
  return (
    <Group gap="xs" justify="end" wrap="nowrap">
      <Action
        operation={api.renewIssuer}
        name={name}
        label="Renew"
        small
        hidden={!signs || !canBeRenewed}
        title={`Renew ${shortName(name)}`}
        description="The issuing CA gets a new certificate. Those that it has issued stay valid."
        fields={[optionalReasonField]}
        body={({ reason }) => ({ reason })}
        command={({ reason }) => ['ca', 'renew', shortName(name), ['--reason', reason]]}
      />
      <Action
        operation={api.retireIssuer}
        name={name}
        label="Retire"
        small
        danger
        hidden={!signs}
        title={`Retire ${shortName(name)}`}
        fields={[reasonField]}
        body={({ reason = '' }) => ({ reason })}
        command={({ reason }) => ['ca', 'retire', shortName(name), ['--reason', reason]]}
      />
    </Group>
  )
}
