import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { rootOf } from './merkle'

// The recursive definitions of RFC 9162, sections 2.1.1 and 2.1.3.1.
const hash = (...parts: Uint8Array[]) => createHash('sha256').update(Buffer.concat(parts)).digest()
const split = (n: number) => 2 ** Math.floor(Math.log2(n - 1))

function tree(leaves: Buffer[]): Buffer {
  if (leaves.length === 1) return leaves[0] as Buffer
  const k = split(leaves.length)
  return hash(Buffer.of(1), tree(leaves.slice(0, k)), tree(leaves.slice(k)))
}

function path(m: number, leaves: Buffer[]): string[] {
  if (leaves.length === 1) return []
  const k = split(leaves.length)
  const [left, right] = [leaves.slice(0, k), leaves.slice(k)]
  return m < k
    ? [...path(m, left), tree(right).toString('base64')]
    : [...path(m - k, right), tree(left).toString('base64')]
}

test.each([1, 2, 3, 5, 7, 8, 13])('in a tree of %d, each leaf and no other leads to the root', async (size) => {
  const leaves = Array.from({ length: size }, (_, i) => hash(Buffer.of(0, i)))
  const root = tree(leaves).toString('base64')
  for (const [i, leaf] of leaves.entries()) {
    expect(await rootOf(leaf, i, size, path(i, leaves))).toBe(root)
    expect(await rootOf(hash(leaf), i, size, path(i, leaves))).not.toBe(root)
    expect(await rootOf(leaf, i, size, [...path(i, leaves), root])).toBe('')
  }
})
