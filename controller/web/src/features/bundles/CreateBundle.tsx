import { useNavigate } from '@tanstack/react-router'
import { Package } from 'lucide-react'
import { api, type BodyOf, useList } from '@/api'
import { useHolds } from '@/session/permissions'
import { splitList } from '@/text/format'
import { ancestor, lastId } from '@/text/names'
import { Action, optionalReasonField } from '@/ui/Action'
import type { Values } from '@/ui/Fields'
import { useDatabaseRoles, useKnownClusters } from '@/ui/pick'
import { announceWarnings } from './warnings'

/** Creates a bundle for the application with this full name. */
export function CreateBundle({ application, primary }: { application: string; primary: boolean }) {
  const navigate = useNavigate()
  const id = lastId(application)
  const tenant = ancestor(application, 'tenants')
  const enabled = useHolds(tenant)(api.listClusters) // a user who may not list clusters types the name
  const clusters = useList(api.listClusters, tenant, { query: { pageSize: 1000 }, enabled }).data

  const body = (values: Values): BodyOf<'createBundle'> => ({
    application: id,
    cluster: values.cluster ?? '',
    id: values.id || undefined,
    roles: splitList(values.roles),
    validity: values.validity || undefined,
    allowUnrevocable: values.unrevocable === 'accept',
  })
  return (
    <Action
      operation={api.createBundle}
      name={tenant}
      guard={application}
      label="Create a bundle"
      confirmLabel="Create"
      icon={Package}
      primary={primary}
      title={`Create a bundle for ${id}`}
      description="The certificate comes from the CA that the cluster trusts. CSM makes the private key. To make it on your own machine, use the csm command."
      fields={[
        {
          key: 'cluster',
          label: 'Cluster',
          pick: useKnownClusters,
          choices: clusters?.length ? clusters.map(({ name }) => lastId(name)) : undefined,
          required: true,
          half: true,
        },
        { key: 'id', label: 'Name', placeholder: `${id}-CLUSTER`, half: true },
        {
          key: 'roles',
          label: 'Database roles',
          type: 'list',
          pick: useDatabaseRoles,
          placeholder: id,
          description: 'An operator creates this role with Grant access, and can choose others',
        },
        { key: 'validity', label: 'Lifetime', placeholder: "The template's, or such as 90d", half: true },
        {
          key: 'unrevocable',
          label: 'If the cluster cannot end its access',
          choices: { refuse: 'Refuse', accept: 'Create it anyway' },
          half: true,
        },
        optionalReasonField,
      ]}
      body={body}
      command={(values) => {
        const request = body(values)
        return [
          'bundle',
          'create',
          id,
          ['-c', request.cluster],
          ['--id', request.id],
          ...(request.roles ?? []).map((role): [string, string] => ['--role', role]),
          ['--ttl', request.validity],
          ['--allow-unrevocable', request.allowUnrevocable],
          ['--reason', values.reason],
        ]
      }}
      onDone={(bundle) => {
        announceWarnings(bundle)
        return navigate({ to: `/${bundle.name}` })
      }}
    />
  )
}
