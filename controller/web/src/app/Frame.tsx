import { AppShell, Burger, Group } from '@mantine/core'
import { useDisclosure } from '@mantine/hooks'
import { Outlet, useLocation, useRouter } from '@tanstack/react-router'
import { useEffect, useRef } from 'react'
import { useLiveUpdates } from '@/api/live'
import { useIdleLogout } from '@/session/idle'
import { hasRole, scopesOf } from '@/session/permissions'
import { SessionGate } from '@/session/SessionGate'
import { useUser } from '@/session/session'
import { useTenants } from '@/session/tenants'
import { Announcements } from '@/ui/Announcements'
import { RestoreNotice } from '@/ui/RestoreNotice'
import { Brand } from './Brand'
import { AgeNotice, ConnectionBadge, ConnectionNotice } from './Connection'
import classes from './Frame.module.css'
import { Menu, Tabs, WaitingBadge } from './Menu'
import { NoRole } from './NoRole'
import { Search } from './Search'
import { SchemeToggle, UserMenu } from './UserMenu'
import { useKeptFocus } from './useKeptFocus'

/** What surrounds every screen: the login, the header and the menu. */
export function Frame() {
  return (
    <SessionGate>
      <Shell />
    </SessionGate>
  )
}

function Shell() {
  const [menuOpen, { toggle, close }] = useDisclosure()
  const user = useUser()
  const needsRole = useLocation({ select: ({ pathname }) => !/^\/(account|manual)(\/|$)/.test(pathname) })
  const connection = useLiveUpdates(scopesOf(user, 'event:watch'), `tenants/${useTenants().current}`, user.grants)
  useIdleLogout()
  useKeptFocus()
  const router = useRouter()
  const main = useRef<HTMLElement>(null)
  useEffect(
    () =>
      router.subscribe('onResolved', ({ pathChanged, fromLocation }) => {
        if (!pathChanged || !fromLocation) return
        close()
        // The user may have begun a search while the screen loaded.
        if (document.activeElement?.matches('[role=dialog] [aria-label=Search]')) return
        // As after a page load, the keyboard and the screen reader continue at the new content.
        main.current?.focus({ preventScroll: true })
      }),
    [router, close],
  )
  return (
    <AppShell
      header={{ height: 56 }}
      navbar={{ width: 220, breakpoint: 'sm', collapsed: { mobile: !menuOpen } }}
      padding={{ base: 'sm', sm: 'xl' }}
    >
      <AppShell.Header className={classes.bar}>
        <a href="#content" className={classes.skip}>
          Skip to the content
        </a>
        <Group h="100%" px="md" gap="xs" wrap="nowrap">
          <span className={classes.burger}>
            <Burger
              opened={menuOpen}
              onClick={toggle}
              hiddenFrom="sm"
              size="sm"
              aria-label="Menu"
              aria-expanded={menuOpen}
            />
            <WaitingBadge />
          </span>
          <Brand />
          <Group ml="auto" gap="xs" wrap="nowrap">
            <Search />
            <ConnectionBadge connection={connection} />
            <SchemeToggle />
            <UserMenu />
          </Group>
        </Group>
      </AppShell.Header>
      <AppShell.Navbar className={classes.menu} mod={{ open: menuOpen }} aria-label="Main">
        <Menu onChoose={close} />
      </AppShell.Navbar>
      <AppShell.Main id="content" ref={main} tabIndex={-1}>
        <div className={classes.content}>
          <ConnectionNotice connection={connection} />
          <AgeNotice />
          <RestoreNotice />
          <Tabs />
          {needsRole && !hasRole(user) ? <NoRole /> : <Outlet />}
        </div>
        <Announcements />
      </AppShell.Main>
    </AppShell>
  )
}
