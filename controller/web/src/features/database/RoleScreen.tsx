import type { Schemas } from '@/api'
import { api, useRead } from '@/api'
import { useScreenName } from '@/app/location'
import { GrantAccess, GrantList } from '@/features/applications/GrantAccess'
import { lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { CodeBlock } from '@/ui/CodeBlock'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Notice } from '@/ui/Notice'
import { Page, Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Time } from '@/ui/Time'
import { useCluster } from './cluster'
import { Proofs, RoleStatus } from './Progress'

function describeGrant({ permissions, keyspace, table, function: signature, mbean }: Schemas['DataGrant']): string {
  const data = [keyspace, table ?? signature].filter(Boolean).join('.')
  return `${permissions?.join(', ')} on ${mbean ? `the MBean ${mbean}` : signature ? `the function ${data}` : data}`
}

/** The other roles follow a file, a group, a bundle or a personal login. */
const isEditable = ({ source, state }: Schemas['DatabaseRole']) =>
  source === 'api' && (state === 'active' || state === 'pending')

export default function RoleScreen() {
  const name = useScreenName()
  const cluster = useCluster()
  const query = useRead(api.getDatabaseRole, name, { follows: [`${cluster.name}/database`] })
  return (
    <Page
      title={query.data?.role ?? lastId(name)}
      parent={{ label: `Roles of ${cluster.id}`, name: `${cluster.name}/database` }}
      status={query.data && <RoleStatus of={query.data} />}
      actions={
        <Action
          operation={api.deleteDatabaseRole}
          name={name}
          knownAs={query.data?.role}
          label="Drop"
          title={`Drop the role ${query.data?.role}`}
          danger
          hidden={!query.data || !isEditable(query.data)}
          doneText=""
          command={() => cluster.command('revoke', ['--role', query.data?.role])}
        />
      }
    >
      <Loaded query={query}>
        {(role) => (
          <>
            {role.problem && <Notice tone="warn" title={<Prose text={role.problem} />} />}
            <Section>
              <Facts
                facts={{
                  Source: role.source,
                  Holder:
                    role.holder &&
                    (role.source === 'shell' ? <Actor actor={role.holder} /> : <NameLink name={role.holder} />),
                  Owner: role.owner && <Actor actor={role.owner} />,
                  Login: role.login ? 'Yes' : 'No',
                  Identities: role.identities?.join(', '),
                  'Member of': role.memberOf?.join(', '),
                  Grants: isEditable(role) ? undefined : role.grants?.map(describeGrant).join('; '),
                  'Only in the data centres': role.datacenters?.join(', '),
                  'Only from the networks': role.networks?.join(', '),
                  Since: role.activeTime && <Time value={role.activeTime} exact />,
                  'Last use': role.lastUseTime ? <Time value={role.lastUseTime} /> : role.login && 'Not seen',
                  Expires: role.expireTime && <Time value={role.expireTime} exact />,
                  'Why it ends': role.endReason,
                  'Access is back': role.revived,
                }}
              />
            </Section>
            {isEditable(role) && (
              <Section title="What it may use" actions={<GrantAccess role={role.role} within={cluster.name} />}>
                {role.grants?.length ? <GrantList name={name} id={role.role} grants={role.grants} /> : 'No grants'}
              </Section>
            )}
            {role.drift && (
              <Section title="Drift" description="Applying the roles again sends these statements.">
                <CodeBlock code={role.drift.join('\n')} label="drift" />
              </Section>
            )}
            <Proofs of={role} />
          </>
        )}
      </Loaded>
    </Page>
  )
}
