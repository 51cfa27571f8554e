import { isValidElement, type ReactNode } from 'react'
import { isSet, label, matches } from '@/text/format'
import { actorName, naturalOrder, shortName } from '@/text/names'

/** Cells by column heading. The heading '' is for a row's actions. A cell is a plain function and calls no hook. */
export type Columns<Row> = Record<string, (row: Row) => ReactNode>

export interface Order {
  heading: string
  descending: boolean
}

/** The props that hold the content of Prose, NameLink, Actor, Status and Time. */
interface Content {
  children?: ReactNode
  text?: string
  name?: string
  actor?: string | string[] | null
  state?: string
  value?: unknown
}

/** What a cell shows, read without rendering it. */
function partsOf(node: ReactNode): (string | Date)[] {
  if (Array.isArray(node)) return node.flatMap(partsOf)
  if (typeof node === 'string' || typeof node === 'number') return node === '' ? [] : [String(node)]
  if (!isValidElement<Content>(node)) return []
  const { children, text, name, actor, state, value } = node.props
  if (actor) return [actor].flat().map(actorName)
  if (typeof value === 'string') return isSet(value) ? [new Date(value)] : []
  return partsOf(children ?? text ?? (name ? shortName(name) : state && label(state)))
}

/** Times sort as milliseconds, which puts them before words such as "Never". */
export function sortKey(cell: ReactNode): string {
  return partsOf(cell)
    .map((part) => part.valueOf())
    .join(' ')
}

/** The rows that show all words of the search, in the given order. Empty cells come last in both directions. */
export function arrange<Row>(rows: Row[], columns: Columns<Row>, search: string, order?: Order): Row[] {
  const textOf = (row: Row) =>
    Object.entries(columns)
      .flatMap(([heading, cell]) => (heading ? partsOf(cell(row)) : []))
      .filter((part) => typeof part === 'string')
      .join(' ')
  const found = search ? rows.filter((row) => matches(textOf(row), search)) : rows
  if (!order) return found
  return found
    .map((row) => ({ row, key: sortKey(columns[order.heading]?.(row)) }))
    .sort((a, b) => Number(!a.key) - Number(!b.key) || compare(a.key, b.key) * (order.descending ? -1 : 1))
    .map(({ row }) => row)
}

// The natural order alone would put 99.5 before 99.25.
const compare = (a: string, b: string) => Number(a) - Number(b) || naturalOrder(a, b)
