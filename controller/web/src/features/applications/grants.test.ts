import { expect, test } from 'vitest'
import { withoutGrant } from './grants'

const shop = { keyspace: 'shop', permissions: ['SELECT'] }
const functions = { keyspace: 'shop', function: '*', permissions: ['EXECUTE'] }
const table = { keyspace: 'shop', table: 'orders', permissions: ['MODIFY'] }
const blog = { keyspace: 'blog', permissions: ['SELECT'] }
const all = [shop, functions, table, blog]

test('a keyspace takes its functions along, and any other grant goes alone', () => {
  expect(withoutGrant(all, shop)).toEqual([table, blog])
  expect(withoutGrant(all, functions)).toEqual([shop, table, blog])
  expect(withoutGrant(all, table)).toEqual([shop, functions, blog])
})
