import { generateKeyPairSync, sign } from 'node:crypto'

/** Encodes one DER element of less than 64 KiB. */
function der(tag: number, ...parts: Buffer[]): Buffer {
  const content = Buffer.concat(parts)
  const n = content.length
  const length = n < 0x80 ? [n] : n < 0x100 ? [0x81, n] : [0x82, n >> 8, n & 0xff]
  return Buffer.concat([Buffer.from([tag, ...length]), content])
}

const sequence = 0x30
const bitString = 0x03
const version = Buffer.from('020100', 'hex')
const noAttributes = Buffer.from('a000', 'hex')
const ecdsaWithSHA384 = Buffer.from('300a06082a8648ce3d040303', 'hex')

/** Returns a new P-384 key as PKCS#8 PEM, and a request without names for it (RFC 2986) as base64. Node has no API for that. */
export function newKey(): { key: string; csr: string } {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-384' })
  const info = der(sequence, version, der(sequence), publicKey.export({ type: 'spki', format: 'der' }), noAttributes)
  const signature = der(bitString, Buffer.alloc(1), sign('sha384', info, privateKey))
  return {
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    csr: der(sequence, info, ecdsaWithSHA384, signature).toString('base64'),
  }
}
