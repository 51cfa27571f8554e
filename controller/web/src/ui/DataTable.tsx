import { Button, Center, VisuallyHidden } from '@mantine/core'
import type { ReactNode } from 'react'
import type { List } from '@/api'
import classes from './DataTable.module.css'
import { Loaded } from './Loaded'

/** Cells by column heading. The heading '' is for a row's actions. */
export type Columns<Row> = Record<string, (row: Row) => ReactNode>

interface TableProps<Row> {
  /** Names the table for screen readers. */
  label: string
  columns: Columns<Row>
  /** Needed for rows without a unique name. */
  rowKey?: (row: Row) => string | number
}

export function DataTable<Row extends object>({ label, columns, rows, rowKey }: TableProps<Row> & { rows: Row[] }) {
  const cells = Object.entries(columns)
  return (
    <div className={classes.container}>
      <table className={classes.table} aria-label={label}>
        <thead>
          <tr>
            {cells.map(([heading]) => (
              <th key={heading} scope="col">
                {heading || <VisuallyHidden>Actions</VisuallyHidden>}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, i) => (
            <tr key={rowKey?.(row) ?? ('name' in row ? String(row.name) : i)}>
              {cells.map(([heading, cell]) => (
                <td key={heading} data-label={heading}>
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

/** A table of a list from useList, with its loading, error and empty states and its further pages. */
export function ListTable<Row extends object>({
  list,
  empty,
  ...table
}: TableProps<Row> & { list: List<Row>; empty: ReactNode }) {
  return (
    <Loaded query={list}>
      {(rows) => (
        <div aria-busy={list.outdated}>
          {rows.length > 0 ? <DataTable rows={rows} {...table} /> : !list.hasMore && empty}
          {list.hasMore && (
            <Center mt="md">
              <Button variant="default" size="xs" loading={list.loadingMore} onClick={() => list.loadMore()}>
                Show more
              </Button>
            </Center>
          )}
        </div>
      )}
    </Loaded>
  )
}
