import { Navigate } from '@tanstack/react-router'
import { useLayoutEffect } from 'react'
import { queryClient } from '@/api/queries'
import { useEntries } from '@/app/entries'
import { NoRole } from '@/app/NoRole'
import { diagnosisOptions } from '@/session/diagnosis'
import { useTenants } from '@/session/tenants'

/** Opens the first screen of the user's menu: the overview for an operator, the applications for a developer. */
export default function StartScreen() {
  const [first] = useEntries().entries
  const tenant = `tenants/${useTenants().current}`
  // The diagnosis is the overview's slowest request, so it goes before those of the menu.
  const toOverview = first?.to === `/${tenant}`
  useLayoutEffect(() => {
    if (toOverview) void queryClient.prefetchQuery(diagnosisOptions(tenant))
  }, [toOverview, tenant])
  if (first) return <Navigate to={first.to} replace />
  return <NoRole />
}
