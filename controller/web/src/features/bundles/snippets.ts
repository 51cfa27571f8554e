import type { Schemas } from '@/api'

// test/e2e/applications runs these files against Cassandra.
const code = import.meta.glob<string>('./code/*/*.txt', { query: '?raw', import: 'default', eager: true })
const drivers = { Python: 'python', Java: 'java', Go: 'go', Node: 'node', 'C#': 'csharp', cqlsh: 'cqlsh' }

/** The lines that connect with a bundle's file, by driver. A driver without code for gateways connects directly. */
export function snippetsOf(file: string, connection: Schemas['BundleConnection']): [string, string][] {
  const hosts = (connection.contactPoints ?? []).map((host) => JSON.stringify(host)).join(', ')
  return Object.entries(drivers).map(([driver, id]) => {
    // Node's driver asks DNS for the gateway's name, and ignores the hosts file.
    const findsGateway = connection.gateway && !(id === 'node' && connection.gatewayHost === 'localhost')
    const text = (findsGateway && code[`./code/gateway/${id}.txt`]) || code[`./code/direct/${id}.txt`] || ''
    return [driver, text.replace('$FILE', file).replace('$HOSTS', hosts).replace('$PORT', connection.port).trimEnd()]
  })
}
