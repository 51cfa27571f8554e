const minute = 60_000
const hour = 60 * minute
export const day = 24 * hour

/** A count with its noun: "1 node", "1,200 nodes". */
export function count(n: number, noun: string, plural = `${noun}s`): string {
  return `${n.toLocaleString('en')} ${n === 1 ? noun : plural}`
}

/** A length of time in its largest useful unit. It rounds down, so an expiry never looks later than it is. */
export function duration(ms: number): string {
  if (ms < minute) return count(Math.floor(ms / 1000), 'second')
  if (ms < 2 * hour) return count(Math.floor(ms / minute), 'minute')
  if (ms < 2 * day) return count(Math.floor(ms / hour), 'hour')
  if (ms < 730 * day) return count(Math.floor(ms / day), 'day')
  return count(Math.floor(ms / (365 * day)), 'year')
}

export function relativeTime(time: string, now: number): string {
  const ahead = Date.parse(time) - now
  if (ahead <= 5000 && ahead > -minute) return 'just now'
  return ahead > 0 ? `in ${duration(ahead)}` : `${duration(-ahead)} ago`
}

const exactFormat = new Intl.DateTimeFormat('en-GB', {
  year: 'numeric',
  month: 'short',
  day: 'numeric',
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  timeZoneName: 'short',
})

/** The time in the browser's zone. It names the zone, so that people in different places can compare. */
export function exactTime(time: string): string {
  return exactFormat.format(new Date(time))
}

/** Whether a time is set. Go writes an unset time as the year 1. */
export function isSet(time: string | undefined): time is string {
  return !!time && !time.startsWith('0001-')
}

/** Turns a code such as "rolled-back" or "keyCompromise" into words. */
export function label(code: string): string {
  return capitalize(
    code.replace(/[-_]/g, ' ').replace(/([a-z])([A-Z])(?=[a-z])/g, (_, a, b) => `${a} ${b.toLowerCase()}`),
  )
}

export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}

/** Splits a list that a user typed with commas, spaces or line breaks. */
export function splitList(text: string | undefined): string[] {
  return (text ?? '').split(/[\s,]+/).filter(Boolean)
}

/** Quotes a value for the filter parameter of a list. */
export function filterValue(value: string): string {
  return `"${value.replace(/["\\]/g, '\\$&')}"`
}
