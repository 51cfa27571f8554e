import { Button, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Download } from 'lucide-react'
import { useState } from 'react'
import type { Schemas } from '@/api'
import { api, call, useRead } from '@/api'
import { useCan } from '@/session/permissions'
import { useUser } from '@/session/session'
import type { Word } from '@/text/command'
import { someOf, splitLines, splitList } from '@/text/format'
import { actorName, lastId } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { saveFile } from '@/ui/download'
import type { Values } from '@/ui/Fields'
import { FileField } from '@/ui/form/FileField'
import { Notice } from '@/ui/Notice'
import { createNewLogins, type NewLogin } from './newLogins'
import { parseGrants } from './parseGrants'

type Logins = Pick<Schemas['RingLogins'], 'superuser' | 'applications'>

const useNewLogins = () => useState(createNewLogins)[0]

function readLogins(file: string): Logins {
  try {
    const { superuser, applications } = JSON.parse(file)
    if (superuser?.password || applications?.length) return { superuser, applications }
  } catch {
    // The parser's message would quote the file.
  }
  throw new Error('file: this is not a file of passwords from CSM')
}

/** Adds what the saved file lacks. It has the format of `csm cluster secure`, so that either can continue. */
function complete({ file, superuser, applications }: Values, written: string[], newLogin: NewLogin) {
  const saved = file ? readLogins(file) : {}
  const known = [...written, ...(saved.applications ?? []).map(({ role }) => role)]
  const roles = splitList(applications).filter((role) => !known.includes(role))
  const logins = {
    superuser: superuser ? newLogin(superuser) : saved.superuser,
    applications: [...(saved.applications ?? []), ...roles.map((role) => newLogin(role))],
  }
  return { logins, added: superuser ? [superuser, ...roles] : roles }
}

function holdsAll(file: string, { superuser, applications }: Logins) {
  try {
    const saved = readLogins(file)
    const held = [saved.superuser, ...(saved.applications ?? [])]
    return [superuser, ...(applications ?? [])].every(
      (login) => !login || held.some((other) => other?.role === login.role && other.password === login.password),
    )
  } catch {
    return false
  }
}

/** Any request may retire the role cassandra, so the form sends no password that only this page holds. */
function SavedFile({ logins }: { logins: Logins }) {
  const [file, setFile] = useState('')
  return (
    <FileField
      field={{ key: 'saved', label: 'The saved file', description: 'Choose it from where you keep it', required: true }}
      value={file}
      onChange={setFile}
      problemOf={(text) => (holdsAll(text, logins) ? undefined : 'This file does not have the new passwords.')}
    />
  )
}

function SaveFirst(props: { fileName: string; logins: Logins; added: string[]; children: string }) {
  const { fileName, logins, added, children } = props
  return (
    <>
      <Notice tone="warn" title={`Save the new passwords of ${someOf(added)} first`}>
        <Text>{children}</Text>
        <Button
          variant="default"
          mt="xs"
          w="fit-content"
          leftSection={<Download size={16} />}
          onClick={() => saveFile(fileName, `${JSON.stringify(logins, null, 2)}\n`)}
        >
          Save the file
        </Button>
      </Notice>
      <SavedFile logins={logins} />
    </>
  )
}

function withNewPasswords({ file = '' }: Values, newLogin: NewLogin) {
  const { superuser, applications } = readLogins(file)
  if (!superuser) throw new Error('file: it has no superuser’s password')

  const logins = {
    superuser: newLogin(superuser.role, superuser.password),
    applications: (applications ?? []).map(({ role, password }) => newLogin(role, password)),
  }
  return { present: superuser, logins, changed: [...logins.applications, logins.superuser] }
}

/** Replaces the passwords that securing has created. */
export function ChangePasswords({ cluster }: { cluster: string }) {
  const fileName = `${lastId(cluster)}-passwords.json`
  const { newLogin, forget } = useNewLogins()
  return (
    <Action
      operation={api.setDatabaseLogins}
      name={cluster}
      small
      label="Change the passwords"
      confirmLabel="Send to the cluster"
      description="Applications that use their files notice nothing. A client that uses one of these passwords cannot log in again."
      fields={[{ key: 'file', label: fileName, type: 'file', required: true }]}
      plan={async (values) => withNewPasswords(values, newLogin)}
      showPlan={({ logins, changed }) => (
        <SaveFirst fileName={fileName} logins={logins} added={changed.map(({ role }) => role)}>
          CSM keeps no copy. Keep the present file too, until the cluster has the new passwords.
        </SaveFirst>
      )}
      body={(_, { present, changed }) => ({ superuser: present, change: changed })}
      onDone={forget}
      doneText="The cluster has the new passwords"
      command={() => ['db', 'change-passwords', ['-c', lastId(cluster)]]}
    />
  )
}

function useDatabase(cluster: string) {
  return useRead(api.getDatabase, cluster, { enabled: useCan(api.getDatabase, cluster) }).data
}

/** CSM's own superuser sets a new password for the superuser of a lost file. Applications keep theirs. */
export function ReplaceLostPasswords({ cluster }: { cluster: string }) {
  const fileName = `${lastId(cluster)}-passwords.json`
  const { newLogin, forget } = useNewLogins()
  const { hasSuperuser, superusers = [] } = useDatabase(cluster) ?? {}
  const mayAdminister = useCan(api.createPersonalLogin, cluster)
  return (
    <Action
      operation={api.changeDatabaseLogins}
      name={cluster}
      small
      hidden={!hasSuperuser || !mayAdminister || !superusers?.length}
      label="Replace a lost file"
      confirmLabel="Send to the cluster"
      description="The superuser gets a new password. Applications keep theirs."
      fields={[{ key: 'role', label: 'Superuser', choices: superusers ?? [], required: true }]}
      plan={async ({ role = '' }) => ({ superuser: newLogin(role) })}
      showPlan={(logins) => (
        <SaveFirst fileName={fileName} logins={logins} added={[logins.superuser.role]}>
          CSM keeps no copy.
        </SaveFirst>
      )}
      body={(_, { superuser }) => ({ change: [superuser] })}
      onDone={forget}
      doneText="The cluster has the new password"
      command={({ role }) => ['db', 'change-passwords', ['-c', lastId(cluster)], ['--superuser', role]]}
    />
  )
}

/** Only one person sends the passwords of a migration, so a colleague takes it over first. */
export function TakeOver({ migration: { name, cluster, secure, creator } }: { migration: Schemas['Migration'] }) {
  const { actor, subject } = useUser()
  return (
    <Action
      operation={api.takeOverMigration}
      name={name}
      small
      label="Take over"
      description={`You set the passwords from now on, in place of ${actorName(creator)}.`}
      hidden={!secure?.next?.includes('send-passwords') || [actor, subject].includes(creator)}
      fields={[reasonField]}
      body={({ reason = '' }) => ({ reason })}
      command={() => ['cluster', 'secure', lastId(cluster)]}
    />
  )
}

/** What the plan knows of the ring's roles: the tools that CSM has found, and the logins that the run would end. */
function usePlan(cluster: string, enabled: boolean) {
  return useQuery({
    queryKey: ['plan of roles', cluster],
    queryFn: () => call(api.planSecureMigration, cluster, { body: {} }),
    enabled,
    staleTime: 0,
    gcTime: 0,
  }).data?.secure
}

/** The browser makes the passwords, and the user saves them before the cluster gets them. CSM stores none. */
export function Passwords({ migration: { name, cluster, secure, creator } }: { migration: Schemas['Migration'] }) {
  const { actor, subject } = useUser()
  const needed = !!secure?.next?.includes('send-passwords')
  const again = !!secure?.rolesWritten
  const fileName = `${lastId(cluster)}-passwords.json`
  const { newLogin, forget } = useNewLogins()
  const superuserStage = secure?.stages?.find(({ name }) => name === 'superuser')?.state
  const hadSuperuser = superuserStage === 'done' && !secure?.roles?.length // from before this migration
  const hasOwnSuperuser = useDatabase(cluster)?.hasSuperuser
  const withSuperuser = superuserStage !== 'skipped' && !hadSuperuser
  const isOffered = !!secure?.acceptsLogins && [actor, subject].includes(creator)
  const plan = usePlan(cluster, isOffered)
  const present = [...(secure?.roles ?? []), ...(plan?.roles ?? [])]
  const found = [...(plan?.applications ?? []), ...(plan?.agentApplications ?? [])].filter(
    (role) => !present.includes(role),
  )
  return (
    <Action
      operation={api.setMigrationLogins}
      name={name}
      small
      primary={needed}
      label={!again ? 'Set the passwords' : needed ? 'Confirm the passwords' : 'Add an application'}
      confirmLabel="Send to the cluster"
      hidden={!isOffered}
      fields={[
        {
          key: 'source',
          label: 'Saved passwords',
          choices: { file: `I have ${fileName}`, lost: 'The file is lost: replace the superuser’s password' },
          when: () => again && withSuperuser,
        },
        {
          key: 'file',
          label: 'File',
          type: 'file',
          required: true,
          when: ({ source }) => again && withSuperuser && source === 'file',
        },
        {
          key: 'superuser',
          label: 'New superuser',
          initial: 'admin',
          required: true,
          when: ({ source }) => withSuperuser && (!again || source === 'lost'),
        },
        {
          key: 'applications',
          label: 'Roles for applications',
          type: 'list',
          placeholder: 'orders, billing',
          initial: found.join('\n'),
          description:
            found.length > 0 ? `Each gets a password. CSM has found ${someOf(found)}` : 'Each gets a password',
        },
        {
          key: 'keep',
          label: 'Existing logins to keep',
          type: 'list',
          pick: plan?.unchosen ?? [],
          description: plan?.unchosen?.length
            ? `Otherwise these lose their access: ${someOf(plan.unchosen)}`
            : 'If the cluster had no authenticator, all other logins lose their access',
          when: () => secure?.stages?.find(({ name }) => name === 'logins')?.state === 'pending',
        },
        {
          key: 'grants',
          label: 'Their keyspaces',
          type: 'list',
          commas: true,
          placeholder: 'orders=shop,CREATE',
          description: hadSuperuser
            ? 'Others get none; medusa gets all'
            : 'Others get the existing keyspaces and may create more; medusa gets all',
          when: ({ applications, keep }) => !!(applications || keep),
        },
        {
          key: 'role',
          label: 'Present superuser',
          required: hadSuperuser,
          placeholder: hadSuperuser ? 'admin' : 'Only if cassandra has lost its default password',
          when: () => !hasOwnSuperuser,
        },
        { key: 'password', label: 'Its password', type: 'password', required: true, when: ({ role }) => !!role },
      ]}
      plan={async (values) => ({
        ...complete(values, secure?.roles ?? [], newLogin),
        grants: parseGrants(splitLines(values.grants)),
      })}
      showPlan={({ logins, added }) =>
        added.length === 0 ? (
          <Text>
            {logins.superuser || logins.applications.length > 0
              ? 'The cluster gets the passwords in your file. Keep that file: CSM has no copy.'
              : 'CSM continues with the roles. No password changes.'}
          </Text>
        ) : (
          // A file without the superuser must not take the name of the one that has it.
          <SaveFirst fileName={logins.superuser ? fileName : `${added[0]}-${fileName}`} logins={logins} added={added}>
            CSM keeps no copy, and asks for this file again before it ends the default login.
          </SaveFirst>
        )
      }
      body={({ source, role, password = '', keep }, { logins, grants }) => ({
        ...logins,
        fromFile: source === 'file',
        grants,
        keep: splitList(keep),
        current: role ? { role, password } : undefined,
      })}
      onDone={forget}
      doneText="The cluster has the passwords"
      command={({ applications, keep, grants }) => [
        'cluster',
        'secure',
        lastId(cluster),
        ...[...splitList(applications), ...splitList(keep)].map((role): Word => ['--app', role]),
        ...splitLines(grants).map((grant): Word => ['--grant', grant]),
      ]}
    />
  )
}
