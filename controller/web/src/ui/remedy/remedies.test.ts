import { expect, test } from 'vitest'
import { remedyOf } from './remedies'

const cluster = 'tenants/a/clusters/prod_eu.1'
const node = `${cluster}/nodes/n1`
const domain = 'tenants/a/trustDomains/prod_eu.1'

test.each([
  ['renewNode', node, 'Renew the node', node, node],
  ['setUpDatabase', cluster, 'Connect the database', cluster, `${cluster}/database`],
  ['startRotation', domain, 'Rotate the CA', domain, cluster],
  ['retireRotation', `${domain}/rotations/r1`, 'Retire the old CA', `${domain}/rotations/r1`, cluster],
  ['setNodeNames', node, 'Edit its names', node, node],
  ['setNodeNames', `${cluster}/nodes/-`, 'Review the names', cluster, cluster],
  ['createBackup', 'system', 'Back up now', '', 'system/backups'],
  ['listTenantChannels', 'tenants/a', 'Open the notifications', 'tenants/a', 'tenants/a/channels'],
  ['listSystemChannels', 'system', 'Open the notifications', '', 'tenants/current/channels'],
])('%s on %s', (operation, resource, label, name, screen) => {
  expect(remedyOf({ operation, resource }, 'tenants/current')).toMatchObject({ label, name, screen })
})

test.each([
  ['no command', undefined],
  ['only a line', { line: 'csm cluster secure prod -T a', resource: cluster }],
  ['no resource', { operation: 'secureMigration' }],
  ['an operation of a newer controller', { operation: 'mendCluster', resource: cluster }],
])('there is no button for %s', (_, command) => {
  expect(remedyOf(command, 'tenants/current')).toBeUndefined()
})
