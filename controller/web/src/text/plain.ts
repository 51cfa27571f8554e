import { count, exactTime, label } from './format'
import { actorName, ancestor, lastId, shortName } from './names'

const stamp = /\b\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z| UTC|[+-]\d\d:\d\d)/g
const goDuration = /(?<![\w/.-])(?:(\d+)h)?(\d+)m(\d+)(?:\.\d+)?s(?![\w/-]|\.\w)/g
const fullName = /(?<![\w/])tenants\/[a-z0-9-]+(\/[a-z]\w+\/[a-z0-9][\w-]*(\.[\w-]+)*)+(?![\w/-])/g

function spell(hours: number, minutes: number, seconds: number): string {
  const units = { day: Math.floor(hours / 24), hour: hours % 24, minute: minutes, second: seconds }
  return (
    Object.entries(units)
      .flatMap(([unit, n]) => (n ? [count(n, unit)] : []))
      .join(' ') || '0 seconds'
  )
}

/** Gives a controller's message local times, ordinary durations and short names. Quotations and commands stay exact. */
export function plainText(text: string): string {
  const rewrite = (part: string) =>
    part
      .replace(stamp, (time) => {
        const iso = time.replace(' UTC', 'Z').replace(' ', 'T')
        return Number.isNaN(Date.parse(iso)) ? time : exactTime(iso)
      })
      .replace(goDuration, (_, hours, minutes, seconds) => spell(Number(hours ?? 0), Number(minutes), Number(seconds)))
      .replace(/(?<=\bby )spiffe:\/\/[\w./-]*\w/g, actorName)
      .replace(fullName, (name) => shortName(name))
  return text
    .split(/("[^"]*"|\b(?:csm|such as|like) .*)/)
    .map((part, i) => (i % 2 ? part : rewrite(part)))
    .join('')
}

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
