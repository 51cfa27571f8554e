import { api, type Schemas } from '@/api'
import type { QueryOf } from '@/api/operation'
import { readOptions } from '@/api/queries'
import { isWithin } from '@/text/names'

export type Diagnosis = Schemas['Diagnosis']

/** Reads the brief diagnosis by default. The whole one has findings for each node, which can be megabytes. */
export function diagnosisOptions(tenant: string, query: QueryOf<'getDiagnosis'> = { brief: true }) {
  return readOptions(api.getDiagnosis, tenant, { query, follows: [tenant, 'system'] })
}

export const kindOf = ({ code, severity }: { code: string; severity: string }) => `${code} ${severity}`

export function countFindings({ findings, omitted }: Diagnosis, wanted: string): number {
  return [...(findings ?? []), ...(omitted ?? [])]
    .filter(({ severity }) => severity === wanted)
    .reduce((sum, item) => sum + ('count' in item ? item.count : 1), 0)
}

/** The listed findings about a cluster, its nodes and its trust domain. */
export function findingsOf(diagnosis: Diagnosis | undefined, cluster: string) {
  const names = [cluster, cluster.replace(/clusters(?=\/[^/]+$)/, 'trustDomains')]
  return (diagnosis?.findings ?? []).filter(({ resource = '' }) => names.some((name) => isWithin(resource, name)))
}
