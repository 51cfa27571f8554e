import { FileInput, Stack, Text } from '@mantine/core'
import { zipSync } from 'fflate'
import { Download, Upload } from 'lucide-react'
import { api, type Schemas, useList, useRead } from '@/api'
import { label } from '@/text/format'
import { ancestor, lastId, shortName } from '@/text/names'
import { onlyCertificates } from '@/text/pem'
import { Action, optionalReasonField, reasonField } from '@/ui/Action'
import { DataTable } from '@/ui/DataTable'
import { saveFile } from '@/ui/download'
import type { Field, Values } from '@/ui/Fields'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Notice } from '@/ui/Notice'
import { Note, Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { useClusterIds } from '@/ui/pick'
import { Time } from '@/ui/Time'
import { certificatesOfAnswer, maxAnswerBytes, unreadableZip } from './answers'

type Signer = Schemas['Signer']
type Order = Schemas['SignerOrder']

const clusterField: Field = { key: 'cluster', label: 'Cluster', pick: useClusterIds, required: true }

const splitNames = (text = '') => text.split(/[\s,]+/).filter(Boolean)

/** Pins a new root if signer is missing, and otherwise changes that signer. */
export function SetSigner({ tenant, signer }: { tenant: string; signer?: Signer }) {
  const nameOf = ({ id }: Values) => signer?.authority ?? `${tenant}/authorities/${id}`
  const pinFields: Field[] = [
    { key: 'id', label: 'Name', placeholder: 'corp', required: true },
    { key: 'root', label: 'Root (PEM)', type: 'file', description: 'It may hold intermediates too', required: true },
  ]
  return (
    <Action
      operation={api.setSigner}
      name={signer?.authority ?? `${tenant}/authorities/-`}
      guard={signer?.authority ?? tenant}
      nameOf={nameOf}
      label={signer ? 'Change the signer' : 'Let your CA sign for clients'}
      small={!!signer}
      confirmLabel="Save"
      description="Your CA signs what clients see. CSM gets no key of it, and no node trusts its root. See docs/guides/signers.md"
      fields={[
        ...(signer ? [] : pinFields),
        {
          key: 'signer',
          label: 'Signer',
          description: 'person, vault:MOUNT/sign/ROLE, or command:NAME',
          initial: signer?.signer ?? 'person',
          required: true,
        },
        {
          key: 'names',
          label: 'Names in requests',
          choices: { all: 'DNS names and addresses', dns: 'Only DNS names' },
          initial: signer?.dnsOnly ? 'dns' : 'all',
          half: true,
        },
        {
          key: 'algorithm',
          label: 'Keys of the nodes',
          choices: ['P-384', 'RSA-4096'],
          initial: signer?.keyAlgorithm,
          half: true,
        },
        {
          key: 'subject',
          label: 'Subject',
          description: 'What each request holds beside the node’s common name',
          placeholder: 'C=DE,O=Acme',
          initial: signer?.subject,
        },
        {
          key: 'added',
          label: 'Names that the CA may add',
          description: 'Separated by spaces. {name} is each DNS name of the node. They need a reason',
          placeholder: 'www.{name}',
          initial: signer?.allowNames?.join(' '),
        },
        {
          key: 'chain',
          label: 'Weak chains',
          choices: { refuse: 'Refuse them', weak: 'Accept SHA-256, P-256 and RSA-2048' },
          initial: signer?.allowWeak ? 'weak' : 'refuse',
        },
        optionalReasonField,
      ]}
      body={({ root, signer = '', names, algorithm, subject, added, chain, reason }) => ({
        signer,
        reason,
        subject,
        allowNames: splitNames(added),
        root: root ? onlyCertificates(root) : undefined,
        dnsOnly: names === 'dns',
        allowWeak: chain === 'weak',
        keyAlgorithm: algorithm as Signer['keyAlgorithm'],
      })}
      command={(values) => [
        'ca',
        'set-signer',
        lastId(nameOf(values)),
        ['--signer', values.signer],
        ['--root', !signer && 'root.pem'],
        ['--dns-only', values.names === 'dns'],
        ['--algorithm', values.algorithm],
        ['--subject', values.subject],
        ...splitNames(values.added).map((name): [string, string] => ['--allow-name', name]),
        ['--allow-weak', values.chain === 'weak'],
        ['--reason', values.reason],
      ]}
    />
  )
}

/** The signer and the orders of an authority without keys. */
export function SignerSections({ authority }: { authority: string }) {
  const signer = useRead(api.getSigner, authority, { follows: [authority] })
  const tenant = ancestor(authority, 'tenants')
  const orders = useList(api.listOrders, authority, { whole: true, follows: [authority, `${tenant}/clusters`] })
  return (
    <Loaded query={signer}>
      {(settings) => (
        <>
          <Section
            title="Signer"
            description="This CA signs only for the CQL ports of the clusters that name it."
            actions={
              <>
                <TestSigner signer={settings} />
                <SetSigner tenant={tenant} signer={settings} />
                <SetCqlCa authority={authority} />
              </>
            }
          >
            <Text>
              {settings.signer === 'person' ? 'A person signs each request.' : <code>{settings.signer}</code>}
            </Text>
          </Section>
          <Loaded query={orders}>{(all) => <Orders authority={authority} orders={all} />}</Loaded>
        </>
      )}
    </Loaded>
  )
}

function Problems({ title, problems }: { title: string; problems?: Schemas['SignerProblem'][] | null }) {
  return (
    <Notice tone={problems?.length ? 'warn' : 'ok'} title={title}>
      {problems?.map(({ message, remedy }) => (
        <Text key={message} inherit mt="xs">
          <Prose text={`${message}: ${remedy}`} />
        </Text>
      ))}
    </Notice>
  )
}

function TestSigner({ signer }: { signer: Signer }) {
  return (
    <Action
      operation={api.testSigner}
      name={signer.authority}
      label="Test"
      small
      hidden={signer.signer === 'person'}
      description="The CA signs a throwaway key with one node’s names. CSM checks the certificate, and revokes it."
      fields={[clusterField]}
      body={({ cluster = '' }) => ({ cluster })}
      showResult={({ problems, notes, issuer }) => (
        <Stack gap="sm">
          {(problems?.length || issuer) && (
            <Problems
              title={problems?.length ? 'The CA cannot sign yet' : 'The certificate passes every check'}
              problems={problems}
            />
          )}
          {notes?.map((note) => (
            <Prose key={note} text={note} />
          ))}
        </Stack>
      )}
      command={({ cluster }) => ['ca', 'test', lastId(signer.authority), ['-c', cluster]]}
    />
  )
}

function SetCqlCa({ authority }: { authority: string }) {
  const tenant = ancestor(authority, 'tenants')
  const steps = {
    announce: 'Only give its root to bundles',
    use: 'Let this CA sign',
    own: 'Go back to the cluster’s own CA',
  }
  return (
    <Action
      operation={api.setCqlAuthority}
      name={`${tenant}/clusters/-`}
      guard={tenant}
      nameOf={({ cluster }) => `${tenant}/clusters/${cluster}`}
      label="Use for a cluster"
      small
      description="Clients must trust the root before the CA signs. Cassandra does not restart."
      fields={[clusterField, { key: 'step', label: 'Step', choices: steps, required: true }, reasonField]}
      body={({ step, reason = '' }) => ({
        reason,
        authority: step === 'own' ? undefined : lastId(authority),
        announce: step === 'announce',
      })}
      command={({ cluster = '', step, reason }) => [
        'cluster',
        'set-cql-ca',
        cluster,
        step === 'own' ? '--own' : ['--ca', lastId(authority)],
        ['--announce', step === 'announce'],
        ['--reason', reason],
      ]}
    />
  )
}

function packRequests(orders: Order[]): BlobPart {
  const files = orders.map(({ node, csr }) => [
    `${shortName(node).replace('/', '_')}.csr`,
    new TextEncoder().encode(csr),
  ])
  return zipSync(Object.fromEntries(files)) as BlobPart
}

const filesField: Field = {
  key: 'certificates',
  label: 'Certificates',
  required: true,
  input: (_, onChange) => (
    <FileInput
      multiple
      required
      label="Certificates"
      description="Any number of files, in any order: PEM, DER, PKCS#7 or zip, with or without the chain"
      placeholder="Choose files"
      onChange={async (files) => {
        const contents = await Promise.all(files.map((file) => file.slice(0, maxAnswerBytes).arrayBuffer()))
        onChange(contents.map((content) => certificatesOfAnswer(new Uint8Array(content))).join(''))
      }}
    />
  ),
}

function Orders({ authority, orders }: { authority: string; orders: Order[] }) {
  const id = lastId(authority)
  const open = orders.filter(({ csr }) => csr)
  const shared = { name: authority, small: true, hidden: open.length === 0 }
  return (
    <Section
      title="Orders"
      actions={
        <>
          <Action
            {...shared}
            operation={api.retryOrders}
            label="Retry"
            hidden={!orders.some(({ state }) => state === 'stopped')}
            description="CSM sends the stopped requests again. Correct the CA first."
            command={() => ['ca', 'orders', id, '--retry']}
          />
          <Action
            {...shared}
            operation={api.listOrders}
            label="Download the requests"
            icon={Download}
            description="Have each one signed for a server, with the names that it holds."
            run={async () => saveFile(`${id}-requests.zip`, packRequests(open))}
            command={() => ['ca', 'orders', id, ['--out-dir', 'requests']]}
          />
          <Action
            {...shared}
            operation={api.answerOrders}
            label="Return certificates"
            icon={Upload}
            primary
            description="CSM finds each order by its key, and checks the certificate before a node gets it."
            fields={[filesField]}
            body={({ certificates }) => {
              if (certificates?.includes(unreadableZip)) {
                throw new Error('a zip is damaged, encrypted or over 8 MiB; use csm ca answer')
              }
              if (!certificates) throw new Error('the files hold no certificate')
              return { certificates }
            }}
            showResult={({ receipts }) => (
              <Stack gap="sm">
                {receipts?.map(({ node, subject, notAfter, problems }) => (
                  <Problems
                    key={subject + notAfter}
                    title={`${node ? shortName(node) : subject}: ${problems?.length ? 'refused' : 'accepted'}`}
                    problems={problems}
                  />
                ))}
              </Stack>
            )}
            command={() => ['ca', 'answer', id, 'signed']}
          />
        </>
      }
    >
      {orders.length === 0 ? (
        <Note>No node has ordered a certificate.</Note>
      ) : (
        <DataTable
          label="Orders"
          rows={orders}
          columns={{
            Node: ({ node }) => <NameLink name={node} />,
            State: ({ state }) => label(state),
            Ordered: ({ createTime }) => <Time value={createTime} />,
            'Next order': ({ nextOrderDue }) => nextOrderDue && <Time value={nextOrderDue} />,
            'Node’s certificate expires': ({ nodeExpires }) => nodeExpires && <Time value={nodeExpires} />,
            Problem: ({ problem, remedy }) => problem && <Prose text={[problem, remedy].filter(Boolean).join(': ')} />,
          }}
        />
      )}
    </Section>
  )
}
