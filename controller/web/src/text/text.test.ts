import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { csmCommand, shellQuote } from './command'
import { day, label, relativeTime } from './format'
import { ancestor, commonName, isWithin, shortName } from './names'
import { onlyRequests, publicParts } from './pem'

test.each(["it's", '$HOME', '`date`', 'a b\nc', '<b>', '', '*', '~', 'a;b'])('a shell reads %j as text', (word) => {
  expect(execFileSync('sh', ['-c', `printf %s ${shellQuote(word)}`]).toString()).toBe(word)
})

test('a command leaves out empty flags and names another tenant', () => {
  expect(csmCommand('tenants/acme/clusters/a', ['node', ['--reason', ''], ['--yes', true], ['--canary', 0]])).toBe(
    'csm node --yes --canary 0 -T acme',
  )
  expect(csmCommand('tenants/default', ['status'])).toBe('csm status')
})

test('names are read by position, because an ID may look like a collection', () => {
  const node = 'tenants/clusters/clusters/nodes/nodes/n1'
  expect(ancestor(node, 'clusters')).toBe('tenants/clusters/clusters/nodes')
  expect(shortName(node)).toBe('nodes/n1')
  expect(shortName('system/controllers/c1')).toBe('c1')
  expect(shortName('tenants/a/certificates')).toBe('certificates')
})

test('a change concerns the queries that follow it or a parent', () => {
  expect(isWithin('tenants/a/clusters/prod/nodes/n1', 'tenants/-/clusters')).toBe(true)
  expect(isWithin('tenants/a/clusters/prod-eu', 'tenants/a/clusters/prod')).toBe(false)
  expect(isWithin('tenants/a', 'tenants/a/clusters')).toBe(false)
})

test('the common name may hold escaped commas', () => {
  expect(commonName('O=x\\,CN=no,CN=Doe\\, Jo,C=DE')).toBe('Doe, Jo')
  expect(commonName('O=Example')).toBe('O=Example')
})

test('a new CA of three years reads so', () => {
  expect(relativeTime(new Date(3 * 365 * day).toISOString(), day)).toBe('in 3 years')
})

test('a near expiry is never rounded up', () => {
  expect(relativeTime(new Date(2.9 * day).toISOString(), 0)).toBe('in 2 days')
  expect(relativeTime('1970-01-01T02:00:00+02:00', 3 * day)).toBe('3 days ago')
})

test('codes become words', () => {
  expect([label('rolled-back'), label('keyCompromise')]).toEqual(['Rolled back', 'Key compromise'])
})

test('publicParts sends certificates and PKCS#7, and never a key', () => {
  const der = (...bytes: number[]) => publicParts(Uint8Array.from([0x30, 0x82, 1, 0, ...bytes]))
  expect(der(0x30, 0x82, 0, 9, 0xa0)).toContain('BEGIN CERTIFICATE')
  expect(der(0x30, 0x82, 0, 9, 0x02, 20, 7)).toContain('BEGIN CERTIFICATE') // version 1
  expect(der(0x30, 0x82, 0, 9, 0x02, 1, 0)).toBe('') // a request
  expect(der(0x30, 0x57, 0x06, 9)).toBe('') // an encrypted key
  expect(der(0x06, 9)).toContain('BEGIN PKCS7')
  expect(der(0x02, 1, 0)).toBe('')

  const block = (kind: string) => `-----BEGIN ${kind}-----\nAAAA\n-----END ${kind}-----\n`
  expect(publicParts(new TextEncoder().encode(block('PRIVATE KEY') + block('CERTIFICATE')))).toBe(block('CERTIFICATE'))
})

test.each(['CERTIFICATE REQUEST', 'NEW CERTIFICATE REQUEST'])('a key that is pasted with a %s is left out', (label) => {
  const block = (kind: string) => `-----BEGIN ${kind}-----\nAAAA\n-----END ${kind}-----\n`
  expect(onlyRequests(block('PRIVATE KEY') + block(label) + block('EC PRIVATE KEY'))).toBe(block(label))
  expect(() => onlyRequests(block('PRIVATE KEY'))).toThrow('no signing request')
})
