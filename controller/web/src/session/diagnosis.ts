import { useQuery } from '@tanstack/react-query'
import { api, type Schemas } from '@/api'
import type { QueryOf } from '@/api/operation'
import { readOptions } from '@/api/queries'
import { useHolds } from '@/session/permissions'
import { lastId } from '@/text/names'

export type Diagnosis = Schemas['Diagnosis']

/** Reads the brief diagnosis by default. The whole one has findings for each node, which can be megabytes. */
export function diagnosisOptions(tenant: string, query: QueryOf<'getDiagnosis'> = { brief: true, summary: true }) {
  return readOptions(api.getDiagnosis, tenant, { query, follows: [tenant, 'system'] })
}

/** The status of a tenant's clusters, or the details of one. After a failed read it is unknown, not as it was. */
export function useSummaries(tenant: string, cluster?: string) {
  const { data, error, isLoading } = useQuery({
    ...diagnosisOptions(tenant, cluster ? { brief: true, summary: true, cluster: lastId(cluster) } : undefined),
    enabled: useHolds(tenant)(api.getDiagnosis),
  })
  const current = error ? undefined : data
  return {
    summaryOf: (name: string) => current?.clusters?.find((summary) => summary.cluster === name),
    waits: current?.waits ?? [],
    loading: isLoading,
    error,
  }
}
