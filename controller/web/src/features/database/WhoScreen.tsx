import { Button, Group, NativeSelect, TextInput } from '@mantine/core'
import { Download } from 'lucide-react'
import type { FormEvent } from 'react'
import { api, download, type Schemas, useRead } from '@/api'
import { useFilters } from '@/app/location'
import { Action } from '@/ui/Action'
import { type Columns, DataTable } from '@/ui/DataTable'
import { saveFile } from '@/ui/download'
import { Loaded } from '@/ui/Loaded'
import { Findings } from '@/ui/Notice'
import { Note, Page, Section } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { ClusterLinks, useCluster } from './cluster'

type Line = Schemas['AccessLine']

const ports = { cql: 'CQL', internode: 'Internode', jmx: 'JMX', other: 'Other' }
const permissions = ['SELECT', 'MODIFY', 'CREATE', 'ALTER', 'DROP', 'AUTHORIZE', 'UNMASK']

const columns: Columns<Line> = {
  Holder: ({ holderText, hasEnded }) => (
    <div>
      {holderText}
      {hasEnded && <Status tone="bad">Should have ended</Status>}
    </div>
  ),
  Login: ({ login }) => login ?? 'None needed',
  Port: ({ port }) => ports[port],
  Rights: ({ rightsText }) => (rightsText?.length ? rightsText.map((line) => <Note key={line}>{line}</Note>) : 'None'),
  Sessions: ({ port, login, sessions }) => port === 'cql' && login && (sessions ?? 0),
  'Last login': ({ login, lastLoginTime }) => login && (lastLoginTime ? <Time value={lastLoginTime} /> : 'Not seen'),
}

/** A question is sent only when it is complete, because half of a keyspace's name is an error. */
function Question() {
  const [filters, setFilters] = useFilters()
  const ask = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault()
    const fields = [...new FormData(event.currentTarget)]
    setFilters(Object.fromEntries(fields.map(([key, value]) => [key, String(value).trim() || undefined])))
  }
  return (
    <form key={JSON.stringify(filters)} onSubmit={ask}>
      <Group align="end">
        <TextInput name="on" label="Keyspace or table" placeholder="shop.orders" defaultValue={filters.on} />
        <NativeSelect name="permission" label="Permission" data={permissions} defaultValue={filters.permission} />
        <TextInput name="application" label="Application" defaultValue={filters.application} />
        <TextInput name="user" label="Person" defaultValue={filters.user} />
        <Button type="submit">Ask</Button>
      </Group>
    </form>
  )
}

function Answer({ answer, isOneCluster }: { answer: Schemas['AccessAnswer']; isOneCluster: boolean }) {
  return (
    <>
      <Findings
        findings={answer.unknown?.map(({ cluster, what, detail }) => ({
          severity: 'warning',
          message: `The list may be incomplete. CSM could not read the ${what} of ${cluster}: ${detail}`,
        }))}
      />
      <Section
        title={answer.title}
        description={
          <>
            Read <Time value={answer.readTime} />.
          </>
        }
      >
        {answer.entries?.length ? (
          <DataTable
            label="Ways in"
            rows={answer.entries}
            rowKey={({ cluster, port, login, holderText }) => [cluster, port, login, holderText].join()}
            values={{ Holder: ({ holderText }) => holderText, Rights: ({ rightsText }) => rightsText?.join() }}
            columns={isOneCluster ? columns : { Cluster: ({ cluster }) => cluster, ...columns }}
          />
        ) : (
          <Note>CSM knows no such access.</Note>
        )}
      </Section>
    </>
  )
}

export default function WhoScreen() {
  const cluster = useCluster()
  const isOneCluster = cluster.id !== '-'
  const [{ on, permission, application, user }] = useFilters()
  const query = { on, permission: on && permission !== 'SELECT' ? permission : undefined, application, user }
  const answer = useRead(api.getClusterAccess, cluster.name, {
    query,
    follows: [`${cluster.name}/database`, `${cluster.name}/databaseRoles`],
  })
  return (
    <Page
      title={`Who can get into ${isOneCluster ? cluster.id : 'any cluster'}`}
      parent={cluster.parent}
      description={isOneCluster && <ClusterLinks cluster={cluster.name} />}
      actions={
        <Action
          operation={api.exportClusterAccess}
          name={cluster.name}
          label="Report"
          icon={Download}
          description="A PDF file of this answer, with all rows attached as CSV."
          run={async () => saveFile('access.pdf', await download(api.exportClusterAccess, cluster.name, { query }))}
          command={() => [
            'db',
            'who',
            ...(on ? [on] : []),
            ['--permission', query.permission],
            ['--app', application],
            ['--user', user],
            ['-c', isOneCluster ? cluster.id : undefined],
            ['--out', 'access.pdf'],
          ]}
        />
      }
    >
      <Section>
        <Question />
      </Section>
      <Loaded query={answer}>{(loaded) => <Answer answer={loaded} isOneCluster={isOneCluster} />}</Loaded>
    </Page>
  )
}
