import { api } from '@/api'
import { splitList } from '@/text/format'
import { Action } from '@/ui/Action'
import { useCluster } from './cluster'

export function SetUpDatabase({ primary }: { primary?: boolean }) {
  const cluster = useCluster()
  return (
    <Action
      operation={api.setUpDatabase}
      name={cluster.name}
      label={primary ? 'Connect' : 'Connect again'}
      confirmLabel="Connect"
      primary={primary}
      title={`Connect CSM to ${cluster.id}`}
      description="CSM logs in once as a superuser, and creates a role for itself. It does not store this password."
      fields={[
        { key: 'superuser', label: 'Superuser', initial: primary ? 'cassandra' : 'admin', required: true, half: true },
        { key: 'password', label: 'Password', type: 'password', required: true, half: true },
        {
          key: 'keyspaces',
          label: 'Keyspaces to which CSM may give access',
          type: 'list',
          placeholder: 'Those that exist now; * for all',
        },
      ]}
      body={({ superuser, password = '', keyspaces }) => ({
        superuser,
        password,
        keyspaces: keyspaces ? splitList(keyspaces) : undefined,
      })}
      doneText="Created the role of CSM"
      command={({ superuser, keyspaces }) =>
        cluster.command('connect', ['--superuser', superuser], ['--keyspace', splitList(keyspaces).join(',')])
      }
    />
  )
}
