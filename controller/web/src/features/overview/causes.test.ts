import { expect, test } from 'vitest'
import { causesOf, type Finding } from './causes'

const finding = (type: string, severity: string, below: string, causedBy?: string) =>
  ({ type, code: type, severity, causedBy, resource: `tenants/t/clusters/prod${below}` }) as Finding

const cards = (...findings: Finding[]) =>
  causesOf(findings).map(({ findings, consequences }) => [findings[0].type, findings.length, consequences.length])

test('stopped nodes and their effects on other resources are one card', () => {
  expect(
    cards(
      finding('cassandra-stopped', 'warning', '/nodes/n1'),
      finding('cassandra-stopped', 'warning', '/nodes/n2'),
      finding('database-unreachable', 'warning', '/database', 'cassandra-stopped'),
    ),
  ).toEqual([['cassandra-stopped', 2, 1]])
})

test('a critical consequence keeps its card, unless a lost protection causes it', () => {
  expect(
    cards(
      finding('protection-lost', 'critical', '/nodes/n1'),
      finding('settings-weakened', 'critical', '/nodes/n1', 'protection-lost'),
      finding('leaf-expires', 'critical', '/nodes/n2', 'held'),
      finding('held', 'warning', '/nodes/n2'),
    ),
  ).toEqual([
    ['protection-lost', 1, 1],
    ['leaf-expires', 1, 0],
    ['held', 1, 0],
  ])
})

test('a finding whose cause is not listed is not lost', () => {
  expect(cards(finding('leaf-expires', 'warning', '/nodes/n1', 'held'))).toEqual([['leaf-expires', 1, 0]])
})
