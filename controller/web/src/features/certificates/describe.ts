import type { Schemas } from '@/api'
import { commonName } from '@/text/names'

export type Certificate = Schemas['Certificate']

export function namesOf({ dns, ips, uris }: Pick<Certificate, 'dns' | 'ips' | 'uris'>): string[] {
  return [...(dns ?? []), ...(ips ?? []), ...(uris ?? [])]
}

/** The name by which people know a certificate. */
export function titleOf(certificate: Certificate): string {
  return commonName(certificate.subject) || namesOf(certificate)[0] || certificate.uid.slice(0, 12)
}
