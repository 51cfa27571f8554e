import { expect, test } from 'vitest'
import { remedyOf } from './remedies'

const cluster = 'tenants/a/clusters/prod'

test.each([
  ['csm node renew prod/n2 --wait', `${cluster}/nodes/n1`, 'Renew the node', `${cluster}/nodes/n2`],
  ['csm node renew prod/n1; first run `csm cluster adopt prod`', `${cluster}/nodes/n1`, 'Adopt the cluster', cluster],
  ['run `csm rotation plan -c prod --to NEW`', 'tenants/a/authorities/root', 'Rotate the CA', cluster],
  ['run `csm node remove NODE`', cluster, 'Open the cluster', cluster],
  ['run `csm backup create`', 'system', 'Back up now', 'system/backups'],
  ['run `csm ca create-issuer`', 'system/authorities/system', undefined, undefined],
  ['csm-agent doctor', `${cluster}/nodes/n1`, undefined, undefined],
])('%s', (text, resource, label, screen) => {
  const remedy = remedyOf(text, resource, 'tenants/other')
  expect([remedy?.label, remedy?.screen]).toEqual([label, screen])
})

test('a command carries its own target', () => {
  const command = { line: 'csm cluster adopt prod -T a', tenant: 'a', cluster: 'prod' }
  expect(remedyOf(command, '', 'tenants/other')?.screen).toBe(cluster)
})
