const minute = 60_000
const hour = 60 * minute
export const day = 24 * hour

/** A count with its noun: "1 node", "1,200 nodes". */
export function count(n: number, noun: string, plural = `${noun}s`): string {
  return `${n.toLocaleString('en')} ${n === 1 ? noun : plural}`
}

/** A length of time in its largest useful unit. It rounds down, so a near expiry never looks later than it is. */
export function duration(ms: number): string {
  if (ms < minute) return count(Math.floor(ms / 1000), 'second')
  if (ms < 2 * hour) return count(Math.floor(ms / minute), 'minute')
  if (ms < 2 * day) return count(Math.floor(ms / hour), 'hour')
  if (ms < 730 * day) return count(Math.floor(ms / day), 'day')
  // Rounded down, a new CA of three years would read "2 years".
  return count(Math.round(ms / (365 * day)), 'year')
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

/** The items of a field of the type list, or the lines of a text. */
export function splitLines(text = ''): string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean)
}

/** Names the first few items: "a, b, c and 12 more". */
export function someOf(items: string[], limit = 3, separator = ', '): string {
  return items.slice(0, limit).join(separator) + (items.length > limit ? ` and ${items.length - limit} more` : '')
}

/** Whether a text holds every word of a search, in any case. */
export function matches(text: string, search: string): boolean {
  return splitList(search.toLowerCase()).every((word) => text.toLowerCase().includes(word))
}

/** Groups items in the order in which their keys first appear. */
export function groupBy<Item>(items: Item[], keyOf: (item: Item) => string): [string, [Item, ...Item[]]][] {
  const groups = new Map<string, [Item, ...Item[]]>()
  for (const item of items) {
    const key = keyOf(item)
    const group = groups.get(key)
    if (group) group.push(item)
    else groups.set(key, [item])
  }
  return [...groups]
}
