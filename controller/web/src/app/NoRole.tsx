import { ShieldQuestion } from 'lucide-react'
import { Empty } from '@/ui/Empty'
import { Page } from '@/ui/Page'

export function NoRole() {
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
