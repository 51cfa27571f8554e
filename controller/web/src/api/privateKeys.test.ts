import { expect, test } from 'vitest'
import { encodeBody } from './privateKeys'

test.each([
  '-----BEGIN PRIVATE KEY-----\nAAAA',
  'request\n-----BEGIN EC PRIVATE KEY-----\nAAAA',
  'PuTTY-User-Key-File-3: ssh-ed25519',
  '{"keys":[{"kty":"EC","x":"AA","d":"AA"}]}',
])('only a field for keys may hold %j', (key) => {
  expect(() => encodeBody({ text: key })).toThrow('not sent')
  expect(() => encodeBody({ requests: [{ names: [key] }] })).toThrow('not sent')
  expect(encodeBody({ clientKey: key })).toBe(JSON.stringify({ clientKey: key }))
})

test('other bodies are sent as they are', () => {
  const body = { reason: 'lost PRIVATE KEY', jwks: '{"keys":[{"kty":"EC","x":"AA"}]}' }
  expect(encodeBody(body)).toBe(JSON.stringify(body))
  expect(encodeBody(undefined)).toBeUndefined()
})
