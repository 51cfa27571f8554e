import { hash, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { type ConnectionOptions, connect, type PeerCertificate } from 'node:tls'
import { UntrustedServerError } from './errors.js'

/** Fetches the pinned CA from a server, and returns options that accept only that CA's controllers. It sends no request. */
export async function pinnedOptions(server: URL, pin: string, signal: AbortSignal): Promise<ConnectionOptions> {
  const host = server.hostname.replace(/^\[|\]$/g, '')
  const socket = connect({ host, port: Number(server.port || 443), minVersion: 'TLSv1.3', rejectUnauthorized: false })
  try {
    await once(socket, 'secureConnect', { signal })
    let certificate = socket.getPeerCertificate(true)
    for (let depth = 0; certificate?.raw && depth < 8; depth++) {
      if (`sha256:${hash('sha256', certificate.raw)}` === pin) {
        return { ca: new X509Certificate(certificate.raw).toString(), checkServerIdentity: requireController }
      }
      certificate = certificate.issuerCertificate
    }
  } finally {
    socket.destroy()
  }
  throw new UntrustedServerError(
    `${host} sent no certificate with the pinned fingerprint; check the pin, or use a CA file if the controller has api_tls`,
  )
}

/** Refuses agents, which have certificates of the system CA too. */
function requireController(_host: string, leaf: PeerCertificate): Error | undefined {
  const uris = leaf.subjectaltname?.split(', ').filter((name) => name.startsWith('URI:')) ?? []
  const isController = uris.length === 1 && /^URI:spiffe:\/\/[^/]+\/controller\/[^/]+$/.test(uris[0] ?? '')
  return isController ? undefined : new Error('the server is not a controller')
}
