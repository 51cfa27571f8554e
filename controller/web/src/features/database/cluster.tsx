import { Group } from '@mantine/core'
import { api } from '@/api'
import { useScreenName, useTenant } from '@/app/location'
import { useCan } from '@/session/permissions'
import type { Word } from '@/text/command'
import { ancestor, lastId } from '@/text/names'
import { NameLink } from '@/ui/NameLink'

/** The cluster that the open screen belongs to. */
export function useCluster() {
  const name = ancestor(useScreenName(), 'clusters')
  const id = lastId(name)
  return {
    name,
    id,
    parent: { label: 'Database access', name: `${useTenant()}/databases` },
    command: (...words: Word[]): Word[] => ['db', ...words, ['-c', id]],
  }
}

/** Links to the screens of one cluster. */
export function ClusterLinks({ cluster }: { cluster: string }) {
  const seesRoles = useCan(api.getDatabase, cluster)
  const seesAccess = useCan(api.getClusterAccess, cluster)
  return (
    <Group gap="md" component="span">
      {seesAccess && <NameLink name={`${cluster}/access`}>Who can get in</NameLink>}
      {seesRoles && <NameLink name={`${cluster}/database`}>Roles</NameLink>}
      <NameLink name={`${cluster}/accessRequests`}>Temporary access</NameLink>
      <NameLink name={`${cluster}/accessReviews`}>Reviews</NameLink>
    </Group>
  )
}
