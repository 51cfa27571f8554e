import { expect, test } from 'vitest'
import type { Schemas } from '@/api'
import { day } from '@/text/format'
import { branchesOf, type Holders, narrow, successorOf } from './signing'

const at = (days: number) => new Date(days * day).toISOString()

function issuer(name: string, created: number, changes: Partial<Schemas['Issuer']> = {}) {
  const times = { createTime: at(created), notBefore: at(created), notAfter: at(1000) }
  return { name, kind: 'issuing', state: 'active', region: 'eu', ...times, ...changes } as Schemas['Issuer']
}

test.each([
  ['a newer one of the region', issuer('new', 2), 'new'],
  ['an older one', issuer('new', 0), undefined],
  ['one of another region', issuer('new', 2, { region: 'us' }), undefined],
  ['a revoked one', issuer('new', 2, { state: 'revoked' }), undefined],
  ['one that is not valid yet', issuer('new', 2, { notBefore: at(11) }), undefined],
  ['one that expires today', issuer('new', 2, { notAfter: at(10.5) }), undefined],
  ['a peer CA', issuer('new', 2, { kind: 'peer' }), undefined],
])('the successor of an issuing CA beside %s', (_, other, want) => {
  const old = issuer('old', 1)
  expect(successorOf(old, [old, other], 10 * day)?.name).toBe(want)
})

const holders: Holders = {
  clusters: [
    { name: 'c10', authority: 'root', state: 'active' },
    { name: 'c2', authority: 'root', state: 'frozen' },
    { name: 'gone', authority: 'root', state: 'released' },
  ],
  applications: [{ name: 'orders' }, { name: 'old' }, { name: 'web', authority: 'corp' }],
  bundles: [
    { application: 'orders', cluster: 'c2', state: 'active' },
    { application: 'orders', cluster: 'c2', state: 'active' },
    { application: 'old', cluster: 'c2', state: 'revoked' },
    { cluster: 'c10', state: 'active' },
  ],
}

test('a cluster has the applications whose bundles work', () => {
  expect(branchesOf('root', [{ kind: 'internode', name: 'c2', remedy: '' }], holders)).toEqual([
    { cluster: 'c2', applications: ['orders'] },
    { cluster: 'c10', applications: [] },
  ])
  expect(branchesOf('', [], holders)).toEqual([{ applications: ['old'] }])
})

test('a cluster also stands under each other authority that signs for it', () => {
  const uses = [
    { kind: 'cluster', name: 'c2', case: 'cql-ca', remedy: '' },
    { kind: 'cluster', name: 'c10', case: 'rotation', remedy: '' },
    { kind: 'cluster', remedy: 'ask an administrator' },
  ]
  expect(branchesOf('corp', uses, holders)).toEqual([
    { cluster: 'c2', note: 'Chosen for its CQL ports', applications: [] },
    { cluster: 'c10', note: 'During its rotation', applications: [] },
    { applications: ['web'] },
  ])
})

test('a search finds a cluster or an application', () => {
  const branches = [{ cluster: 'prod', applications: ['orders', 'mail'] }, { applications: ['web'] }]
  expect(narrow(branches, '')).toEqual(branches)
  expect(narrow(branches, 'pro')).toEqual([branches[0]])
  expect(narrow(branches, 'mail')).toEqual([{ cluster: 'prod', applications: ['mail'] }])
})

test('an authority that only has valid certificates is in use', () => {
  const none = { clusters: [], applications: [], bundles: [] }
  expect(branchesOf('corp', [{ kind: 'certificate', remedy: '' }], none)).toHaveLength(1)
})
