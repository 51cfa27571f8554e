import { keepPreviousData, QueryClient, queryOptions, useInfiniteQuery, useQuery } from '@tanstack/react-query'
import { useCallback, useEffect, useMemo, useState } from 'react'
import { callUnchecked } from './client'
import { type ItemOf, type Operation, type OperationId, type QueryOf, targetOf } from './operation'
import { Problem } from './problem'

// Data stays fresh until live.ts reports a change.
export const queryClient = new QueryClient({
  defaultOptions: {
    queries: {
      staleTime: Number.POSITIVE_INFINITY,
      // Some values, such as a controller's lag, change without an event. Read them again when a screen opens.
      refetchOnMount: (query) => (Date.now() - query.state.dataUpdatedAt > 5000 ? 'always' : true),
      networkMode: 'always',
      retry: (failures, error) => failures < 2 && error instanceof Problem && error.temporary,
    },
    mutations: { networkMode: 'always', gcTime: 0 },
  },
})

/** Reads the data of the open screen again, and marks all other data as old. */
export function refreshAll() {
  return queryClient.invalidateQueries({ predicate: (query) => !!query.meta?.follows })
}

export interface ReadOptions<Id extends OperationId> {
  query?: QueryOf<Id>
  /** Further names whose changes, or whose children's changes, alter the result. '' follows everything. */
  follows?: string[]
  enabled?: boolean
}

export function readOptions<Id extends OperationId>(
  operation: Operation<Id>,
  name = '',
  options: ReadOptions<Id> = {},
) {
  return queryOptions({
    queryKey: ['read', name + operation.suffix, options.query],
    queryFn: ({ signal }) => callUnchecked(operation, name, { query: options.query, signal }),
    meta: { follows: [targetOf(operation, name), ...(options.follows ?? [])] },
    enabled: options.enabled,
  })
}

/** Reads one resource and keeps it current. */
export function useRead<Id extends OperationId>(operation: Operation<Id>, name = '', options: ReadOptions<Id> = {}) {
  return useQuery(readOptions(operation, name, options))
}

interface ListOptions<Id extends OperationId> extends ReadOptions<Id> {
  /** Reads all pages, up to maxPages. `hasMore` stays true if the list is longer. */
  whole?: boolean
}

const largestPage = 1000
const maxPages = 5

interface Page<Item> {
  items: Item[] | null
  nextPageToken?: string
}

/**
 * Reads a collection page by page and keeps it current. A change reads the loaded pages again from the server, so
 * rows that no longer match the filter disappear.
 */
export function useList<Id extends OperationId>(operation: Operation<Id>, parent = '', options: ListOptions<Id> = {}) {
  const key = JSON.stringify([parent + operation.suffix, options.query])
  const [wholeKey, setWholeKey] = useState('')
  const whole = !!options.whole || wholeKey === key
  const result = useInfiniteQuery({
    queryKey: ['list', key, whole],
    queryFn: async ({ pageParam, signal }) => {
      const query = { ...options.query, ...(whole && { pageSize: largestPage }), pageToken: pageParam } as QueryOf<Id>
      let warning = ''
      const onWarning = (text: string) => {
        warning = text
      }
      const page = (await callUnchecked(operation, parent, { query, signal, onWarning })) as Page<ItemOf<Id>>
      return { ...page, warning }
    },
    initialPageParam: '',
    getNextPageParam: (page) => page.nextPageToken || undefined,
    placeholderData: keepPreviousData,
    meta: { follows: [targetOf(operation, parent), ...(options.follows ?? [])] },
    enabled: options.enabled,
  })
  const data = useMemo(() => result.data?.pages.flatMap((page) => page.items ?? []), [result.data])
  const { fetchNextPage } = result
  const pages = result.data?.pages.length ?? 0
  const continues = whole && options.enabled !== false && result.hasNextPage && !result.isFetching && !result.error
  useEffect(() => {
    if (continues && pages < maxPages) void fetchNextPage({ cancelRefetch: false })
  }, [continues, pages, fetchNextPage])
  return {
    /** Changes with the collection and the filter. */
    key,
    whole,
    loadAll: useCallback(() => setWholeKey(key), [key]),
    /** The screen chose a page size, so a table reads further pages only when the user needs them. */
    onDemand: 'pageSize' in (options.query ?? {}),
    data,
    error: result.error,
    refetch: result.refetch,
    warning: result.data?.pages[0]?.warning,
    /** The rows are those of the previous filter. */
    outdated: result.isPlaceholderData,
    hasMore: !!result.data?.pages.at(-1)?.nextPageToken,
    fetching: result.isFetching,
    loadingMore: result.isFetchingNextPage,
    loadMore: result.fetchNextPage,
  }
}

export type List<Item> = Omit<ReturnType<typeof useList>, 'data' | 'refetch' | 'loadMore' | 'warning'> & {
  data: Item[] | undefined
  refetch: () => unknown
  loadMore: () => unknown
}
