import { Problem } from './problem'

// csm has the same rule in controller/platform/cli/sendable.go.
const privateKey = /-----BEGIN [A-Z0-9 ]*PRIVATE KEY|PuTTY-User-Key-File|"kty"[^{}]*"d"\s*:|"d"\s*:[^{}]*"kty"/
const fieldsForKeys = ['clientKey', 'privateKey', 'secret']

/** The JSON of a request. It throws if a field that is not meant for a private key holds one, as after a careless paste. */
export function encodeBody(body: unknown): string | undefined {
  return JSON.stringify(body, (field, value) => {
    if (typeof value !== 'string' || fieldsForKeys.includes(field) || !privateKey.test(value)) return value
    throw new Problem(400, {
      reason: 'private-key',
      detail: 'the request was not sent: it holds a private key',
      remedy: 'remove the key from the text or file',
    })
  })
}
