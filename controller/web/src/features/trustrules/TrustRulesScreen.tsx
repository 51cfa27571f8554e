import { Group } from '@mantine/core'
import { Plus, Workflow } from 'lucide-react'
import type { Schemas } from '@/api'
import { api, useList } from '@/api'
import { useTenant } from '@/app/location'
import { describeScope } from '@/features/roles/Bindings'
import type { Word } from '@/text/command'
import { apiCommand } from '@/text/command'
import { lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import type { Field, Values } from '@/ui/Fields'
import { Note, Page, Section } from '@/ui/Page'
import { useRoles } from '@/ui/pick'
import { Time } from '@/ui/Time'
import { claimsOf, linesOf } from './claims'

const claimsField: Field = {
  key: 'claims',
  label: 'Claims',
  type: 'code',
  description: 'One NAME=VALUE on each line. Lines with the same name are alternatives. * matches any text.',
  placeholder: 'repository=acme/orders\nref=refs/heads/main',
  required: true,
}

function EditRule({ rule }: { rule: Schemas['TrustRule'] }) {
  const initial = linesOf(rule.claims).join('\n')
  const body = ({ issuer = '', audience = '', ttl, claims }: Values) => ({
    issuer,
    audience,
    ttl,
    claims: claims === initial ? rule.claims : claimsOf(claims),
    ca: rule.ca,
    jwks: rule.jwks,
  })
  return (
    <Action
      operation={api.updateTrustRule}
      name={rule.name}
      label="Edit"
      confirmLabel="Save"
      small
      title={`Edit ${lastId(rule.name)}`}
      description="The rule’s access tokens stop working."
      edits={rule}
      fields={[
        { key: 'issuer', label: 'Issuer', initial: rule.issuer, required: true },
        { key: 'audience', label: 'Audience', initial: rule.audience, required: true, half: true },
        { key: 'ttl', label: 'Lifetime of a token', initial: rule.ttl, half: true },
        { ...claimsField, initial },
      ]}
      body={body}
      command={(values) => apiCommand(`${rule.name}:update`, body(values))}
    />
  )
}

function CreateRule({ tenant }: { tenant: string }) {
  return (
    <Action
      operation={api.createTrustRule}
      name={tenant}
      label="Create a trust rule"
      confirmLabel="Create"
      icon={Plus}
      primary
      fields={[
        { key: 'id', label: 'Name', placeholder: 'deploy', required: true },
        { key: 'issuer', label: 'Issuer', placeholder: 'https://token.actions.githubusercontent.com', required: true },
        { key: 'audience', label: 'Audience', initial: 'csm', required: true, half: true },
        { key: 'role', label: 'Role in this tenant', pick: useRoles, placeholder: 'developer', half: true },
        claimsField,
      ]}
      body={({ id = '', issuer = '', audience = '', role, claims }) => ({
        id,
        issuer,
        audience,
        role,
        claims: claimsOf(claims),
      })}
      command={({ id, issuer, audience, role, claims }) => [
        'access',
        'trust-rule',
        'create',
        id || 'NAME',
        ['--issuer', issuer || 'ISSUER'],
        ['--audience', audience],
        ...linesOf(claimsOf(claims || 'NAME=VALUE')).map((claim): Word => ['--claim', claim]),
        ['--role', role],
      ]}
    />
  )
}

export default function TrustRulesScreen() {
  const tenant = useTenant()
  const rules = useList(api.listTrustRules, tenant, { follows: [`${tenant}/roleBindings`] })
  return (
    <Page
      title="Trust rules"
      description="Pipelines and pods that log in with their OIDC token, without a stored secret."
      actions={<CreateRule tenant={tenant} />}
    >
      <Section>
        <ListTable
          label="Trust rules"
          list={rules}
          empty={<Empty icon={Workflow} title="No trust rules" />}
          columns={{
            Rule: ({ name, subject, expireTime }) => (
              <div>
                {lastId(name)}
                <Note>{subject}</Note>
                {expireTime && (
                  <Note>
                    Expires <Time value={expireTime} />
                  </Note>
                )}
              </div>
            ),
            Issuer: ({ issuer, audience }) => (
              <div>
                {issuer}
                <Note>Audience {audience}</Note>
              </div>
            ),
            Claims: ({ claims }) => linesOf(claims).map((line) => <div key={line}>{line}</div>),
            Roles: ({ roles }) =>
              roles?.map(({ role, scope }) => `${lastId(role)} (${describeScope(scope)})`).join(', ') || 'None',
            '': (rule) => (
              <Group gap="xs" justify="end">
                <EditRule rule={rule} />
                <Action
                  operation={api.deleteTrustRule}
                  name={rule.name}
                  label="Delete"
                  small
                  danger
                  command={() => ['access', 'trust-rule', 'delete', lastId(rule.name)]}
                />
              </Group>
            ),
          }}
        />
      </Section>
    </Page>
  )
}
