import { Button } from '@mantine/core'
import { Link, useLocation } from '@tanstack/react-router'
import { ArrowRight } from 'lucide-react'
import { useContext } from 'react'
import { useEntries } from '@/app/entries'
import { CurrentUser } from '@/session/session'
// `make generate` writes it from the remedies in the controller's source.
import screens from './screens.json'

/** Opens the tab on which the user can do what the remedy of a refusal says. */
export function ScreenButton({ reason }: { reason: string }) {
  const path = (screens as Record<string, string>)[reason]
  return useContext(CurrentUser) && path !== undefined && <TabButton path={path} />
}

function TabButton({ path }: { path: string }) {
  const { entries, tabOf } = useEntries()
  const { pathname } = useLocation()
  const account = { path: '/account', to: '/account', label: 'Your account' }
  const tab = [account, ...entries.flatMap(({ tabs }) => tabs)].find((candidate) => candidate.path === path)
  if (!tab || tab.to === pathname || (path !== '' && tab.to === tabOf(pathname)?.to)) return null
  return (
    <Button
      component={Link}
      to={tab.to}
      variant="default"
      size="xs"
      mt={4}
      w="fit-content"
      rightSection={<ArrowRight size={14} />}
    >
      Open “{tab.label}”
    </Button>
  )
}
