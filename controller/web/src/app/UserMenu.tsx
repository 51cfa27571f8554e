import { ActionIcon, Button, Menu, Text, useComputedColorScheme, useMantineColorScheme } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { CircleUser, LogOut, Moon, Settings, Sun } from 'lucide-react'
import { logOut, useUser } from '@/session/session'
import { announce } from '@/ui/Announcements'

export function SchemeToggle() {
  // Mantine stops transitions by writing innerHTML, which the content security policy refuses.
  const { setColorScheme } = useMantineColorScheme({ keepTransitions: true })
  const other = useComputedColorScheme() === 'dark' ? 'light' : 'dark'
  return (
    <ActionIcon
      variant="subtle"
      color="gray"
      size="lg"
      aria-label={`Use the ${other} theme`}
      onClick={() => setColorScheme(other)}
    >
      {other === 'dark' ? <Moon size={17} /> : <Sun size={17} />}
    </ActionIcon>
  )
}

export function UserMenu() {
  const name = useUser().subject.replace(/^\w+:/, '')
  return (
    <Menu position="bottom-end" width={190} shadow="md" withinPortal={false} withInitialFocusPlaceholder={false}>
      <Menu.Target>
        <Button variant="subtle" color="gray" c="var(--text)" px="xs" leftSection={<CircleUser size={18} />}>
          <Text truncate maw="min(12rem, 18vw)" fw={550}>
            {name}
          </Text>
        </Button>
      </Menu.Target>
      <Menu.Dropdown>
        <Menu.Item component={Link} to="/account" leftSection={<Settings size={15} />}>
          Your account
        </Menu.Item>
        <Menu.Item
          leftSection={<LogOut size={15} />}
          onClick={() => logOut().catch((error) => announce(`You are still logged in: ${error.message}`, 'bad'))}
        >
          Log out
        </Menu.Item>
      </Menu.Dropdown>
    </Menu>
  )
}
