import { useNavigate } from '@tanstack/react-router'
import { Bot, KeyRound } from 'lucide-react'
import { api, useList, useRead } from '@/api'
import { useScreenName, useTenant } from '@/app/location'
import { useCan } from '@/session/permissions'
import { lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { CodeBlock } from '@/ui/CodeBlock'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Notice } from '@/ui/Notice'
import { Note, Page, Section } from '@/ui/Page'
import { useApplications } from '@/ui/pick'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { EditDirectory } from './EditDirectory'

interface Props {
  directory: string
}

function Link({ name }: { name?: string }) {
  return name && <NameLink name={name}>{lastId(name)}</NameLink>
}

function CreateKey({ directory }: Props) {
  return (
    <Action
      operation={api.createAcmeKey}
      name={directory}
      label="Create a key"
      confirmLabel="Create"
      icon={KeyRound}
      fields={[
        {
          key: 'application',
          label: 'Application',
          pick: useApplications,
          description: 'Limits its accounts to the names of this application.',
        },
        { key: 'uses', label: 'Accounts that it can register', type: 'number', initial: '1', half: true },
        { key: 'ttl', label: 'Lifetime', initial: '7d', half: true },
      ]}
      body={({ application, uses, ttl }) => ({ application, uses: Number(uses), ttl })}
      command={({ application, uses, ttl }) => [
        'acme',
        'key',
        'create',
        lastId(directory),
        ['--app', application],
        ['--uses', uses],
        ['--ttl', ttl],
      ]}
      showResult={({ keyId, hmacKey = '' }) => (
        <>
          <Notice
            tone="warn"
            role="status"
            title="Copy the key ID and the HMAC key now. The HMAC key is not shown again."
          />
          <CodeBlock code={keyId} label="key ID" />
          <CodeBlock code={hmacKey} label="HMAC key" />
        </>
      )}
    />
  )
}

function Keys({ directory }: Props) {
  const keys = useList(api.listAcmeKeys, directory)
  return (
    <Section title="Keys" description="A client needs one to register." actions={<CreateKey directory={directory} />}>
      <ListTable
        label="Keys"
        list={keys}
        empty={<Empty icon={KeyRound} title="No unused keys" />}
        columns={{
          Key: ({ keyId }) => keyId,
          Application: ({ application }) => <Link name={application} />,
          'Uses left': ({ usesLeft }) => usesLeft,
          Expires: ({ expireTime }) => <Time value={expireTime} />,
          '': ({ name, keyId }) => (
            <Action
              operation={api.deleteAcmeKey}
              name={name}
              label="Delete"
              small
              danger
              command={() => ['acme', 'key', 'delete', lastId(directory), keyId]}
            />
          ),
        }}
      />
    </Section>
  )
}

function Accounts({ directory }: Props) {
  const accounts = useList(api.listAcmeAccounts, directory)
  return (
    <Section title="Accounts">
      <ListTable
        label="Accounts"
        list={accounts}
        empty={<Empty icon={Bot} title="No client has registered" />}
        columns={{
          Account: ({ name, client }) => (
            <div>
              {lastId(name)}
              <Note>{client}</Note>
            </div>
          ),
          State: ({ state }) =>
            state === 'active' ? <Status tone="ok">Active</Status> : <Status tone="idle">Deactivated</Status>,
          Application: ({ application }) => <Link name={application} />,
          Contact: ({ contact }) => contact?.join(', ').replaceAll('mailto:', ''),
          'Last order': ({ lastOrderTime }) => (lastOrderTime ? <Time value={lastOrderTime} /> : 'Never'),
          '': ({ name }) => (
            <Action
              operation={api.deleteAcmeAccount}
              name={name}
              label="Delete"
              small
              danger
              command={() => ['acme', 'account', 'delete', lastId(directory), lastId(name)]}
            />
          ),
        }}
      />
    </Section>
  )
}

export default function DirectoryScreen() {
  const name = useScreenName()
  const query = useRead(api.getAcmeDirectory, name)
  const seesKeys = useCan(api.listAcmeKeys, name)
  const seesAccounts = useCan(api.listAcmeAccounts, name)
  const navigate = useNavigate()
  const collection = `${useTenant()}/acmeDirectories`
  const remove = (
    <Action
      operation={api.deleteAcmeDirectory}
      name={name}
      label="Delete"
      danger
      command={() => ['acme', 'delete', lastId(name)]}
      onDone={() => navigate({ to: `/${collection}` })}
    />
  )
  return (
    <Page
      title={`ACME directory ${lastId(name)}`}
      parent={{ label: 'ACME', name: collection }}
      actions={
        query.data && (
          <>
            {remove}
            <EditDirectory directory={query.data} />
          </>
        )
      }
    >
      <Section>
        <Loaded query={query}>
          {(d) => (
            <Facts
              facts={{
                URL: <CodeBlock code={location.origin + d.path} label="URL" />,
                Authority: d.authority && <Link name={d.authority} />,
                'Authority of the cluster': d.cluster && <Link name={d.cluster} />,
                Template: d.template,
                Domains: d.domains?.join(', '),
                Wildcards: d.wildcards ? 'Yes' : 'No',
                'IP addresses': d.ipAddresses ? 'Yes' : 'No',
                Registration: d.open ? 'Open' : 'Needs a key',
                Challenges: d.challenges?.join(', '),
                Networks: d.networks?.join(', '),
                'Port of http-01': d.challenges?.includes('http-01') && d.httpPort,
                'Port of tls-alpn-01': d.challenges?.includes('tls-alpn-01') && d.tlsPort,

                Resolver: d.resolver,
              }}
            />
          )}
        </Loaded>
      </Section>
      {seesKeys && <Keys directory={name} />}
      {seesAccounts && <Accounts directory={name} />}
    </Page>
  )
}
