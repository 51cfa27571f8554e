import { Stack } from '@mantine/core'
import { useNavigate } from '@tanstack/react-router'
import { Link2 } from 'lucide-react'
import { api, type Schemas, useRead } from '@/api'
import { useScreenName } from '@/app/location'
import { Bindings, describeScope } from '@/features/roles/Bindings'
import { splitLines } from '@/text/format'
import { actorName, lastId, subjectOf, typedSubject } from '@/text/names'
import { Action, optionalReasonField } from '@/ui/Action'
import { CodeBlock } from '@/ui/CodeBlock'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Page, Section } from '@/ui/Page'
import { useUsers } from '@/ui/pick'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { LoginLink } from './Invite'
import { KeysOfUser } from './KeysOfUser'

export default function PersonScreen() {
  const query = useRead(api.getUser, useScreenName())
  const user = query.data
  return (
    <Page
      title={user?.username ?? 'User'}
      parent={{ label: 'People', name: 'system/users' }}
      status={user && <Status state={user.state} />}
      description={user?.displayName}
      actions={user && <Actions user={user} />}
    >
      <Loaded query={query}>
        {(user) => (
          <>
            <SeenSecrets secrets={user.secrets ?? []} />
            <Section title="Login">
              <Facts
                facts={{
                  Source: user.source,
                  Email: user.email,
                  'Last login': user.lastLoginTime ? <Time value={user.lastLoginTime} exact /> : 'Never',
                  'Locked until': user.lockedUntil && <Time value={user.lockedUntil} exact />,
                  'Second factors': user.factors?.map(({ label, kind }) => label || kind).join(', ') || 'None',
                  Groups: [...(user.localGroups ?? []).map(actorName), ...(user.groups ?? [])].join(', ') || undefined,
                  'Roles through groups': user.groupRoles?.map(({ subject, role, scope }) => (
                    <div key={`${subject} ${role} ${scope}`}>
                      {describeScope(scope)}: {lastId(role)}, through {subject}
                    </div>
                  )),
                  'Disabled by': user.disabledBy,
                  'Same person': user.samePerson?.join(', '),
                  'Credentials made': user.credentials?.map((label) => <div key={label}>{label}</div>),
                }}
              />
            </Section>
            <Bindings scope="system" subject={user.subject} />
            <KeysOfUser user={user.name} />
          </>
        )}
      </Loaded>
    </Page>
  )
}

function SeenSecrets({ secrets }: { secrets: Schemas['SeenSecret'][] }) {
  if (secrets.length === 0) return null
  return (
    <Section title="Secrets to replace" description="This person has seen these, and they still work.">
      <Stack>
        {secrets.map(({ resource, label, command }) => (
          <div key={command}>
            <NameLink name={resource}>{label}</NameLink>
            <CodeBlock code={command} />
          </div>
        ))}
      </Stack>
    </Section>
  )
}

const subjectsIn = (text?: string) => splitLines(text).map(subjectOf)

function Actions({ user }: { user: Schemas['User'] }) {
  const navigate = useNavigate()
  const { name, state } = user
  const id = actorName(user.subject)
  const change = (verb: string, label: string) => ({
    name,
    label,
    title: `${label}: ${id}`,
    knownAs: id,
    fields: [optionalReasonField],
    command: ({ reason }: { reason?: string }) => ['user', verb, id, ...(reason ? ['--reason', reason] : [])],
  })
  return (
    <>
      <Action
        {...change('delete', 'Delete')}
        operation={api.deleteUser}
        danger
        onDone={() => navigate({ to: '/system/users' })}
      />
      <Action {...change('disable', 'Disable')} operation={api.disableUser} danger hidden={state === 'disabled'} />
      <Action {...change('enable', 'Enable')} operation={api.enableUser} hidden={state !== 'disabled'} />
      <Action {...change('unlock', 'Unlock')} operation={api.unlockUser} hidden={state !== 'locked'} />
      <Action {...change('reset-mfa', 'Reset MFA')} operation={api.resetMfaUser} danger hidden={!user.mfa} />
      <Action
        name={name}
        label="Link accounts"
        operation={api.updateUser}
        edits={user}
        description="Linked accounts are one person in approvals. They share no roles."
        fields={[
          {
            key: 'accounts',
            label: 'Other accounts of this person',
            type: 'list',
            pick: useUsers,
            commas: true,
            placeholder: 'sso/ada; certificate:root',
            initial: user.samePerson?.map(typedSubject).join('\n'),
          },
        ]}
        body={({ accounts }) => ({ samePerson: subjectsIn(accounts) })}
        command={({ accounts }) => [
          'user',
          'update',
          id,
          ...(accounts ? subjectsIn(accounts) : ['']).map((subject) => `--same-person=${subject}`),
        ]}
      />
      <Action {...change('logout', 'End sessions')} operation={api.logoutUser} />
      <Action
        {...change('link', 'Create a login link')}
        operation={api.createLoginLink}
        icon={Link2}
        primary
        hidden={user.source !== 'local' || state === 'disabled'}
        body={() => ({})}
        showResult={(link) => <LoginLink username={id} {...link} />}
      />
    </>
  )
}
