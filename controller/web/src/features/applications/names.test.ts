import { expect, test } from 'vitest'
import { namesToRequest } from './names'

const application = { dns: ['orders.example', '*.shop.example'], ips: ['10.0.0.2'] }

test('a renewal keeps the names that the application still has', () => {
  expect(namesToRequest(application, { dns: ['a.shop.example'] })).toEqual({ hosts: ['a.shop.example'] })
})

test('a renewal asks for the present names in place of removed ones', () => {
  const renews = { dns: ['old.example'], ips: ['10.0.0.1'] }
  expect(namesToRequest(application, renews)).toEqual({ hosts: ['orders.example'], ips: ['10.0.0.2'] })
})
