import { strToU8, zipSync } from 'fflate'
import { expect, test } from 'vitest'
import { certificatesOfAnswer, maxAnswerBytes, unreadableZip } from './answers'

const block = (label: string) => `-----BEGIN ${label}-----\nAAAA\n-----END ${label}-----\n`

test('a zip gives the certificates of its subfolders, and no key', () => {
  const zip = zipSync({ 'signed/n1.pem': strToU8(block('CERTIFICATE')), 'n1.key': strToU8(block('PRIVATE KEY')) })
  expect(certificatesOfAnswer(zip)).toBe(block('CERTIFICATE'))
})

test('a zip that unpacks to too much is refused', () => {
  expect(certificatesOfAnswer(zipSync({ zeros: new Uint8Array(maxAnswerBytes + 1) }))).toBe(unreadableZip)
})
