import { label } from './format'
import { ancestor, lastId, shortName } from './names'

/** The name of what a change puts at risk. Work on a cluster, such as a rotation, endangers the cluster. */
export function endangered(name: string): string {
  const clusterWork =
    /^tenants\/[^/]+\/(?:clusters|trustDomains)\/([^/]+)\/(?:rotations|rollouts|migrations|database)(?:\/|$)/.exec(name)
  return clusterWork?.[1] ?? lastId(shortName(name))
}

/** A plan as a heading, such as "Retire: rotation of prod" or "Set approval rules". */
export function planTitle({ verb, name }: { verb: string; name: string }): string {
  const work = ['rotation', 'rollout', 'migration'].find((kind) => ancestor(name, `${kind}s`))
  const noun = work === 'migration' ? 'run on' : `${work} of`
  if (work && name.startsWith('tenants/')) return `${label(verb)}: ${noun} ${endangered(name)}`
  const short = shortName(name)
  return `${label(verb)} ${ancestor(name, short) === name ? label(short).toLowerCase() : short}`
}
