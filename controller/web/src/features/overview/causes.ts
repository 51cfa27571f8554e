import type { Schemas } from '@/api'
import { groupBy } from '@/text/format'
import { ancestor } from '@/text/names'

export type Finding = Schemas['DoctorFinding']

/** One card: the findings of one kind, and what follows from them. */
export interface Cause {
  kind: string
  findings: [Finding, ...Finding[]]
  consequences: Finding[]
}

export const kindOf = ({ code, severity }: { code: string; severity: string }) => `${code} ${severity}`

const clusterOf = ({ resource = '' }: Finding) => ancestor(resource, 'clusters')

/** Groups findings as `csm doctor` does. They must be sorted worst first, and so are the causes. */
export function causesOf(findings: Finding[]): Cause[] {
  const roots = new Map<string, Finding>()
  for (const finding of findings.toReversed().filter(({ causedBy }) => !causedBy)) {
    roots.set(`${clusterOf(finding)} ${finding.type}`, finding).set(`${finding.type}`, finding)
  }

  function rootOf(finding: Finding) {
    const { causedBy, severity } = finding
    // A critical finding keeps its own card, with its remedy. That of a lost protection cures all its consequences.
    if (!causedBy || (severity === 'critical' && causedBy !== 'protection-lost')) return undefined
    // A brief diagnosis may have the root cause only for another cluster.
    return roots.get(`${clusterOf(finding)} ${causedBy}`) ?? roots.get(causedBy)
  }

  const own = findings.filter((finding) => !rootOf(finding))
  return groupBy(own, kindOf).map(([kind, same]) => ({
    kind,
    findings: same,
    consequences: findings.filter((finding) => {
      const root = rootOf(finding)
      return root && kindOf(root) === kind
    }),
  }))
}
