import { useNavigate } from '@tanstack/react-router'
import { api, call, type Schemas, useList } from '@/api'
import { findApplication } from '@/features/applications/ConnectApplication'
import { announceWarnings } from '@/features/bundles/warnings'
import { useHolds } from '@/session/permissions'
import { ancestor, lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import type { Values } from '@/ui/Fields'

/** The name of a role may have any characters. `csm cluster secure` makes the same ID of it. */
const idOf = (role: string) =>
  role
    .toLowerCase()
    .replace(/[^a-z0-9._-]+/g, '-')
    .replace(/^[._-]+|[._-]+$/g, '')

/** After the first pass, gives an application of the run the file that works at once and after the last pass. */
export function ApplicationFile({ migration: { cluster, secure } }: { migration: Schemas['Migration'] }) {
  const navigate = useNavigate()
  const tenant = ancestor(cluster, 'tenants')
  const stateOf = (stage: string) => secure?.stages?.find(({ name }) => name === stage)?.state
  const bundleOf = (role: string) => `${lastId(cluster)}-${idOf(role)}${idOf(role) === lastId(cluster) ? '-app' : ''}`
  const enabled = useHolds(tenant)(api.listBundles)
  const bundles = useList(api.listBundles, tenant, { query: { cluster: lastId(cluster) }, whole: true, enabled }).data
  const hasFile = (role: string) =>
    bundles?.some(({ name, state }) => lastId(name) === bundleOf(role) && state === 'active')
  const roles = secure?.applications?.filter((role) => !hasFile(role)) ?? []

  async function create({ role = '', jmx }: Values) {
    const id = idOf(role)
    const existing = await findApplication(`${tenant}/applications/${id}`)
    if (!existing) await call(api.createApplication, tenant, { body: { id, provisional: true } })

    const body = {
      id: bundleOf(role),
      application: id,
      cluster,
      roles: [role],
      jmx: jmx === 'yes',
      allowUnrevocable: stateOf('permissions') === 'skipped',
    }
    const bundle = await call(api.createBundle, tenant, { body })
    announceWarnings(bundle)
    await navigate({ to: `/${bundle.name}` })
  }

  return (
    <Action
      operation={api.createBundle}
      name={tenant}
      guard={cluster}
      small
      label="Give an application its file"
      confirmLabel="Get the file"
      description="It has the CA, a certificate, a login and each tool’s settings. It works at once, and after the last pass."
      hidden={!secure?.filesWork || roles.length === 0}
      fields={[
        { key: 'role', label: 'Application', choices: roles, required: true },
        {
          key: 'jmx',
          label: 'Does it use JMX?',
          description: 'Medusa and Reaper do. A login to JMX gives full control of the nodes.',
          choices: { no: 'No', yes: 'Yes' },
          required: true,
          when: () => !!stateOf('jmx-login'),
        },
      ]}
      run={create}
      doneText="Now download the file"
      command={({ role, jmx }) => ['cluster', 'secure', lastId(cluster), [jmx === 'yes' ? '--jmx-app' : '--app', role]]}
    />
  )
}
