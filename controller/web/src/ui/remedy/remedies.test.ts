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
  ['csm db connect -c prod_eu -T a', `${cluster}_eu`, 'Connect the database', `${cluster}_eu/database`],
  ['run csm db connect -c prod.eu.', cluster, 'Connect the database', `${cluster}.eu/database`],
  ['csm db connect -c CLUSTER', cluster, 'Connect the database', `${cluster}/database`],
  ['csm db connect -c prod -T b_2', cluster, 'Connect the database', 'tenants/b_2/clusters/prod/database'],
  ['csm node renew prod_eu/n_2.a', cluster, 'Renew the node', `${cluster}_eu/nodes/n_2.a`],
  [`csm node renew ${cluster}/nodes/n2`, '', 'Renew the node', `${cluster}/nodes/n2`],
  [`csm gateway get ${cluster}/gateways/main`, '', 'Open the cluster', cluster],
  ['csm cluster join-command prod --network 10.0.0.0/24', cluster, 'Add nodes', cluster],
  ['csm-agent doctor', `${cluster}/nodes/n1`, undefined, undefined],
])('%s', (text, resource, label, screen) => {
  const remedy = remedyOf(text, resource, 'tenants/other')
  expect([remedy?.label, remedy?.screen]).toEqual([label, screen])
})

test('a command carries its own target', () => {
  const command = { line: 'csm cluster adopt prod -T a', tenant: 'a', cluster: 'prod' }
  expect(remedyOf(command, '', 'tenants/other')?.screen).toBe(cluster)
})
