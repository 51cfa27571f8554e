import { api, type Schemas, useList } from '@/api'
import { useHolds } from '@/session/permissions'
import { commonName, lastId } from '@/text/names'

export type Certificate = Schemas['Certificate']

export function namesOf({ dns, ips, uris }: Pick<Certificate, 'dns' | 'ips' | 'uris'>): string[] {
  return [...(dns ?? []), ...(ips ?? []), ...(uris ?? [])]
}

/** The name by which people know a certificate. */
export function titleOf(certificate: Certificate): string {
  return commonName(certificate.subject) || namesOf(certificate)[0] || certificate.uid.slice(0, 12)
}

/** Whether a certificate carries a name of an application. Within a tenant, a name belongs to one application. */
export function belongsTo(certificate: Certificate, application: Schemas['Application']): boolean {
  const own = [lastId(application.name), ...namesOf(application)]
  const fits = (name: string) =>
    own.some((pattern) => name === pattern || (pattern.startsWith('*.') && name.endsWith(pattern.slice(1))))
  return !certificate.node && [commonName(certificate.subject), ...namesOf(certificate)].some(fits)
}

/** Returns a function that finds the application of a certificate, among those that the user may see. */
export function useApplicationOf(tenant: string) {
  const enabled = useHolds(tenant)(api.listApplications)
  const applications = useList(api.listApplications, tenant, { query: { pageSize: 1000 }, enabled }).data
  return (certificate: Certificate) => applications?.find((application) => belongsTo(certificate, application))
}
