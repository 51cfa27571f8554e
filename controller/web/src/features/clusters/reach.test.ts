import { expect, test } from 'vitest'
import { type Port, rowsOf } from './reach'

test.each([
  ['Clients with a certificate and a login', 'ok', { reach: 'credentials', needs: ['certificate', 'login'] }],
  ['Clients with a certificate', 'bad', { reach: 'credentials', needs: ['certificate'], lost: ['logins'] }],
  ['Clients with a certificate or a login', 'ok', { reach: 'credentials' }],
  ['Only the node’s own host', 'idle', { reach: 'local', needs: ['login'] }],
  ['Not known', 'warn', {}],
])('%s is %s', (who, tone, port) => {
  expect(rowsOf([port as unknown as Port])).toMatchObject([{ who, tone }])
})
