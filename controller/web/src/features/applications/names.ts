import type { Schemas } from '@/api'

type Names = Pick<Schemas['Certificate'], 'dns' | 'ips'>

/** The names that a request proposes. A renewal keeps its own, unless the application has lost one of that kind. */
export function namesToRequest(application: Names, renews?: Names) {
  const dns = application.dns ?? []
  const ips = application.ips ?? []
  const allows = (host: string) =>
    dns.some((own) => own === host || (own.startsWith('*.') && host.endsWith(own.slice(1))))
  const keepsHosts = renews?.dns?.every(allows)
  const keepsIps = renews && (renews.ips ?? []).every((ip) => ips.includes(ip))
  return {
    hosts: keepsHosts ? (renews?.dns ?? []) : dns.filter((name) => !name.startsWith('*.')),
    ips: keepsIps ? renews.ips : ips,
  }
}
