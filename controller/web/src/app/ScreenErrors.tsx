import { Button } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { Compass, RotateCw } from 'lucide-react'
import { Empty } from '@/ui/Empty'
import { Page } from '@/ui/Page'

export function NotFound() {
  return (
    <Page title="Page not found">
      <Empty icon={Compass} title="There is no page at this address" hint="Check the link, or start from the overview.">
        <Button component={Link} to="/" variant="default">
          Open the overview
        </Button>
      </Empty>
    </Page>
  )
}

export function ScreenFailed({ error }: { error: unknown }) {
  return (
    <Page title="This page failed">
      <Empty icon={RotateCw} title="The controller may be unreachable, or may have been upgraded" hint={String(error)}>
        <Button onClick={() => location.reload()}>Reload the page</Button>
      </Empty>
    </Page>
  )
}
