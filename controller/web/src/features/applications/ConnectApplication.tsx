import { useNavigate } from '@tanstack/react-router'
import { Plug } from 'lucide-react'
import { useState } from 'react'
import { api, call, Problem, useRead } from '@/api'
import { useTenant } from '@/app/location'
import { announceWarnings } from '@/features/bundles/warnings'
import { useCan } from '@/session/permissions'
import { andThen, type Word } from '@/text/command'
import { splitLines, splitList } from '@/text/format'
import { lastId, subjectOf } from '@/text/names'
import { Action } from '@/ui/Action'
import { announce } from '@/ui/Announcements'
import type { Values } from '@/ui/Fields'
import { Note } from '@/ui/Page'
import { useSubjects } from '@/ui/pick'
import { setGrants, useGrantableClusters } from './GrantAccess'

const rights = { 'SELECT,MODIFY': 'Read and write', SELECT: 'Only read' }

function useKeyspaces({ cluster }: Values) {
  const name = `${useTenant()}/clusters/${cluster}`
  const enabled = useCan(api.getKeyspaces, name) && !!cluster
  return useRead(api.getKeyspaces, name, { enabled }).data?.names ?? []
}

/** Returns the application, or nothing if the name is free. */
export async function findApplication(name: string) {
  try {
    return await call(api.getApplication, name)
  } catch (error) {
    if (!(error instanceof Problem && error.status === 404)) throw error
  }
}

/** A second bundle is refused anyway. By then, the one in use would have the new keyspaces. */
async function refuseConnected(tenant: string, id: string, cluster: string) {
  const { items } = await call(api.listBundles, tenant, { query: { application: id, pageSize: 1000 } })
  if (items?.some((bundle) => bundle.cluster === cluster && bundle.state === 'active'))
    throw new Error(
      `The application ${id} is already connected to ${lastId(cluster)}. Choose another name, or use “Grant access” on its page.`,
    )
}

/** Says why a refused grant needs a superuser, if it does. */
function whySuperuser(error: unknown) {
  if (!(error instanceof Problem)) return undefined
  if (error.reason === 'database-not-connected')
    return 'CSM has no login to this cluster. If the cluster has no logins, secure it first. Otherwise enter a superuser’s password below.'
  if (error.reason === 'role-impossible' && error.case === 'keyspace-closed')
    return 'CSM may not grant these keyspaces yet. To allow that, enter a superuser’s password below.'
}

interface Props {
  tenant: string
  /** The full names of what the screen has already chosen. */
  cluster?: string
  application?: string
  hidden?: boolean
}

/** From a name and keyspaces to the page with the file and the code: `csm db grant` and `csm bundle create` in one. */
export function ConnectApplication({ tenant, cluster, application, hidden }: Props) {
  const [needsSuperuser, setNeedsSuperuser] = useState(false)
  const navigate = useNavigate()
  const clusters = useGrantableClusters(tenant).filter((name) => !cluster || name === cluster)
  const mayRegister = useCan(api.createApplication, tenant)
  const mayBundle = useCan(api.createBundle, tenant)
  if (!clusters[0] || !mayBundle || !(application || mayRegister)) return null

  const idOf = ({ id = '' }: Values) => (application ? lastId(application) : id)
  function askForSuperuser(error: unknown) {
    const why = whySuperuser(error)
    if (!why) throw error
    setNeedsSuperuser(true)
    throw new Error(why)
  }

  async function connect(values: Values) {
    const [id, permissions] = [idOf(values), splitList(values.rights)]
    const { superuser, password } = values
    const [name, keyspaces] = [`${tenant}/clusters/${values.cluster}`, splitList(values.keyspaces)]
    const body = { id, owners: splitLines(values.owners).map(subjectOf) }

    const existing = await findApplication(`${tenant}/applications/${id}`)
    if (existing) await refuseConnected(tenant, id, name)
    else await call(api.createApplication, tenant, { body, query: { validateOnly: true } })

    if (password) await call(api.setUpDatabase, name, { body: { superuser, password, keyspaces } })
    if (keyspaces.length > 0)
      await setGrants(
        name,
        id,
        keyspaces.map((keyspace) => ({ keyspace, permissions })),
      ).catch(askForSuperuser)

    // After the grant, so that a refused one leaves no application behind.
    if (!existing) await call(api.createApplication, tenant, { body })
    else if (body.owners.some((owner) => !existing.owners?.includes(owner)))
      announce(`${id} was registered already, so its owners stay as they are`, 'warn')

    const bundle = await call(api.createBundle, tenant, { body: { application: id, cluster: values.cluster ?? '' } })
    announceWarnings(bundle)
    await navigate({ to: `/${bundle.name}` })
  }

  return (
    <Action
      operation={api.createDatabaseRole}
      name={clusters[0]}
      label={application ? 'Connect' : 'Connect an application'}
      title={application && `Connect ${lastId(application)}`}
      confirmLabel="Get the file and the code"
      icon={Plug}
      primary
      hidden={hidden}
      description="The application gets one file with its certificate and its login, and may use these keyspaces."
      fields={[
        { key: 'id', label: 'Name', placeholder: 'orders', required: true, half: true, when: () => !application },
        { key: 'cluster', label: 'Cluster', choices: clusters.map(lastId), required: true, half: !application },
        {
          key: 'keyspaces',
          label: 'Keyspaces',
          type: 'list',
          pick: useKeyspaces,
          half: true,
          below: () => <Note>They replace what a role of this name has. Leave it empty to keep that.</Note>,
        },
        { key: 'rights', label: 'Access', choices: rights, half: true, when: ({ keyspaces }) => !!keyspaces },
        {
          key: 'owners',
          label: 'Owners',
          description: 'Developers who may download and renew the file',
          type: 'list',
          pick: useSubjects,
          commas: true,
          when: () => !application,
        },
        {
          key: 'superuser',
          label: 'Superuser',
          initial: 'admin',
          required: true,
          half: true,
          when: () => needsSuperuser,
        },
        {
          key: 'password',
          label: 'Password',
          type: 'password',
          required: true,
          half: true,
          when: () => needsSuperuser,
          below: () => <Note>CSM uses it once, and does not store it.</Note>,
        },
      ]}
      run={connect}
      doneText="Now download the file"
      command={(values) => {
        const grant = (keyspace: string): Word[] => [
          'db',
          'grant',
          ['-c', values.cluster],
          ['--app', idOf(values)],
          ['--keyspace', keyspace],
          ['--permission', values.rights],
        ]
        const owners = splitLines(values.owners).map((owner): Word => ['--owner', owner])
        const steps: Word[][] = [
          ...(application ? [] : [['app', 'create', idOf(values) || 'NAME', ...owners]]),
          ...splitList(values.keyspaces).map(grant),
          ['bundle', 'create', idOf(values) || 'NAME', ['-c', values.cluster]],
        ]
        return steps.flatMap((step) => [andThen, ...step]).slice(1)
      }}
    />
  )
}
