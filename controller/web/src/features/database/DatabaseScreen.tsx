import { Group, Text } from '@mantine/core'
import { Database } from 'lucide-react'
import { api, Problem, type Schemas, useList, useRead } from '@/api'
import { GrantAccess } from '@/features/applications/GrantAccess'
import { label } from '@/text/format'
import { Action } from '@/ui/Action'
import { CodeBlock } from '@/ui/CodeBlock'
import { type Columns, ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Findings } from '@/ui/Notice'
import { Page, Section } from '@/ui/Page'
import { Detail } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { ApplyRoles, asScript, ExportRoles } from './ApplyRoles'
import { SetUpDatabase } from './Connect'
import { ClusterLinks, useCluster } from './cluster'
import { RoleStatus } from './Progress'
import { Usage } from './Usage'

const columns: Columns<Schemas['DatabaseRole']> = {
  Role: ({ name, role }) => <NameLink name={name}>{role}</NameLink>,
  Source: ({ source }) => (source === 'api' ? 'API' : label(source)),
  State: (role) => (
    <div>
      <RoleStatus of={role} />
      <Detail text={role.problem} />
    </div>
  ),
  'Member of': ({ memberOf }) => memberOf?.join(', '),
  'Last use': ({ lastUseTime }) => <Time value={lastUseTime} />,
}

function Connected({ database }: { database: Schemas['Database'] }) {
  const cluster = useCluster()
  const roles = useList(api.listDatabaseRoles, cluster.name, { follows: [database.name] })
  return (
    <>
      <Findings findings={database.conditions} />
      {database.state !== 'ready' && !!database.setup?.length && (
        <Section title="Setup" description="A superuser of the cluster runs these statements once.">
          <CodeBlock code={asScript(database.setup)} label="statements" />
        </Section>
      )}
      {database.unknownLogins && (
        <Section title="Unknown logins" description="They keep their access. Drop those that you do not know.">
          {database.unknownLogins.map(({ role, superuser }) => (
            <Group key={role} justify="space-between">
              <Text>{superuser ? `${role} (superuser)` : role}</Text>
              <Action
                operation={api.confirmDatabaseLogins}
                name={cluster.name}
                label="Confirm"
                small
                title={`Confirm the login ${role}`}
                description="CSM stops reporting it."
                body={() => ({ roles: [role] })}
                command={() => cluster.command('accept', role)}
              />
            </Group>
          ))}
        </Section>
      )}
      <Section title="Roles that CSM owns" actions={<GrantAccess within={cluster.name} />}>
        <ListTable
          label="Roles"
          values={{ State: ({ state, problem }) => [state, problem] }}
          list={roles}
          columns={columns}
          empty={<Empty icon={Database} title="No roles" hint="Grant access to a keyspace, or apply a roles file." />}
        />
      </Section>
      <Usage />
    </>
  )
}

export default function DatabaseScreen() {
  const cluster = useCluster()
  const query = useRead(api.getDatabase, cluster.name, { follows: [`${cluster.name}/databaseRoles`] })
  const unconnected = query.error instanceof Problem && query.error.reason === 'database-not-connected'
  const database = unconnected ? undefined : query.data
  return (
    <Page
      title={`Roles of ${cluster.id}`}
      parent={cluster.parent}
      status={database && <Status state={database.state} />}
      description={<ClusterLinks cluster={cluster.name} />}
      actions={
        database && (
          <>
            <Action
              operation={api.disconnectDatabase}
              name={cluster.name}
              label="Disconnect"
              danger
              command={() => cluster.command('disconnect')}
            />
            <Action
              operation={api.checkDatabase}
              name={cluster.name}
              label="Check now"
              description="CSM reads the cluster and the directory groups."
              command={() => cluster.command('check')}
            />
            <SetUpDatabase />
            <ExportRoles />
            <ApplyRoles />
          </>
        )
      }
    >
      {unconnected ? (
        <Section>
          <Empty icon={Database} title="CSM has no login to this cluster" hint="It needs one to manage roles.">
            <SetUpDatabase primary />
            <Action
              operation={api.connectDatabase}
              name={cluster.name}
              label="Show the statements instead"
              confirmLabel="Show"
              small
              description="You get a few CQL statements, which a superuser of the cluster runs once."
              body={() => ({})}
              command={() => cluster.command('connect')}
            />
          </Empty>
        </Section>
      ) : (
        <Loaded query={query}>{(loaded) => <Connected database={loaded} />}</Loaded>
      )}
    </Page>
  )
}
