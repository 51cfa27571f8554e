import { useNavigate, useParams, useSearch } from '@tanstack/react-router'
import { createContext, useCallback, useContext } from 'react'

/** The resource or collection that the open screen shows: its path without the leading slash. */
export const ScreenName = createContext('')

export function useScreenName(): string {
  return useContext(ScreenName)
}

/** The full name of the tenant in the screen's path. */
export function useTenant(): string {
  const params: { tenant?: string } = useParams({ strict: false })
  return `tenants/${params.tenant ?? '-'}`
}

export type Filters = Record<string, string | undefined>

/** The screen's filters. They live in the link, so that a user can share or bookmark them. */
export function useFilters(): [Filters, (changes: Filters) => void] {
  const filters: Filters = useSearch({ strict: false })
  const navigate = useNavigate()
  const change = useCallback(
    (changes: Filters) =>
      void navigate({ to: '.', search: (old: Filters) => ({ ...old, ...changes }), replace: true, resetScroll: false }),
    [navigate],
  )
  return [filters, change]
}
