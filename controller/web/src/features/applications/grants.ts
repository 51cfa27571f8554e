import type { Schemas } from '@/api'

type Grant = Schemas['DataGrant']

/** The grants that remain without one. A grant on a whole keyspace takes those on its functions along. */
export function withoutGrant(grants: Grant[], taken: Grant) {
  const isWholeKeyspace = !taken.table && !taken.function && !taken.mbean
  return grants.filter((grant) => {
    if (grant.keyspace !== taken.keyspace || grant.table !== taken.table || grant.mbean !== taken.mbean) return true
    return !isWholeKeyspace && grant.function !== taken.function
  })
}
