import { zipSync } from 'fflate'
import { api, type BodyOf, download, type Schemas } from '@/api'

type Files = Record<string, Uint8Array>

const encode = (text: string) => new TextEncoder().encode(text)

/**
 * Packs what a driver needs into one ZIP file: the certificate and its root, and the private key if the controller gave
 * it out. Stores get the password that came with the key.
 */
export async function packDriverFiles(certificate: string, key?: Schemas['TakenKey']): Promise<BlobPart> {
  const fetchFile = (body: BodyOf<'exportCertificate'>) => download(api.exportCertificate, certificate, { body })
  const files: Files = {}
  if (key?.keystore) {
    files['keystore.p12'] = Uint8Array.from(atob(key.keystore), (byte) => byte.charCodeAt(0))
    files['truststore.p12'] = new Uint8Array(
      await (await fetchFile({ format: 'truststore', password: key.keystorePassword })).arrayBuffer(),
    )
    files['password.txt'] = encode(key.keystorePassword ?? '')
  } else {
    const chain = (await (await fetchFile({ root: true })).text()).split(/(?=-----BEGIN )/)
    files['ca.pem'] = encode(chain.pop() ?? '')
    files['certificate.pem'] = encode(chain.join(''))
    if (key?.privateKey) files['key.pem'] = encode(key.privateKey)
  }
  // Unpacked on Unix, the files are readable only by their owner.
  return zipSync(files, { os: 3, attrs: 0o100600 << 16 }) as BlobPart
}
