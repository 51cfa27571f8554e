import { Navigate } from '@tanstack/react-router'
import { ShieldQuestion } from 'lucide-react'
import { useLayoutEffect } from 'react'
import { queryClient } from '@/api/queries'
import { useEntries } from '@/app/entries'
import { useTenants } from '@/session/tenants'
import { Empty } from '@/ui/Empty'
import { Page } from '@/ui/Page'
import { diagnosisOptions } from './diagnosis'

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
  return (
    <Page title="Welcome">
      <Empty
        icon={ShieldQuestion}
        title="You have no role yet"
        hint="Ask an administrator to grant you one under People."
      />
    </Page>
  )
}
