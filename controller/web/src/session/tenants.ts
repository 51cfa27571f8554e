import { useParams } from '@tanstack/react-router'
import { useEffect } from 'react'
import { api, useList } from '@/api'
import { ancestor, lastId } from '@/text/names'
import { useCan } from './permissions'
import { useUser } from './session'

const storageKey = 'csm-tenant'

/** The IDs of the user's tenants, and the current one: that of the open screen, or else the one used last. */
export function useTenants(): { current: string; all: string[] } {
  const scopes = useUser().grants?.map(({ scope }) => scope) ?? []
  const listed = useList(api.listTenants, '', { query: { pageSize: 1000 }, enabled: useCan(api.listTenants, '') }).data
  const granted = scopes.map((scope) => (scope === 'system' ? 'default' : lastId(ancestor(scope, 'tenants'))))
  const known = [...granted, ...(listed ?? []).map(({ name }) => lastId(name))]

  const { tenant: open }: { tenant?: string } = useParams({ strict: false })
  useEffect(() => {
    if (open) localStorage.setItem(storageKey, open)
  }, [open])

  const last = localStorage.getItem(storageKey) ?? ''
  const current = open ?? (known.includes(last) ? last : (known[0] ?? 'default'))
  return { current, all: [...new Set([...known, current])].sort() }
}
