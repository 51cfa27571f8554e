import { Group, Stack, Text, Title } from '@mantine/core'
import { useDocumentTitle } from '@mantine/hooks'
import { Link } from '@tanstack/react-router'
import { ChevronLeft } from 'lucide-react'
import { type ReactNode, useId } from 'react'
import type { Filters } from '@/app/location'
import classes from './ui.module.css'

interface PageProps {
  title: string
  description?: ReactNode
  /** Shown beside the title. */
  status?: ReactNode
  parent?: { label: string; name: string; filters?: Filters }
  actions?: ReactNode
  children: ReactNode
}

export function Page({ title, description, status, parent, actions, children }: PageProps) {
  useDocumentTitle(`${title} · CSM`)
  return (
    <Stack gap="md">
      <Group justify="space-between" align="end" mb={4}>
        <Stack gap={2} miw={0} maw="100%" align="start">
          {parent && (
            <Link to={`/${parent.name}`} search={parent.filters} activeOptions={{ exact: true }}>
              <Group gap={2} ml={-4} mih={24}>
                <ChevronLeft size={15} />
                {parent.label}
              </Group>
            </Link>
          )}
          <Group gap="sm" maw="100%">
            <Title order={1} lts="-0.02em" maw="100%">
              {title}
            </Title>
            {status}
          </Group>
          {description && (
            <Text c="dimmed" maw="100%">
              {description}
            </Text>
          )}
        </Stack>
        {actions && <Group gap="xs">{actions}</Group>}
      </Group>
      {children}
    </Stack>
  )
}

interface SectionProps {
  title?: string
  description?: ReactNode
  actions?: ReactNode
  children: ReactNode
}

/** A card of a page. */
export function Section({ title, description, actions, children }: SectionProps) {
  const id = useId()
  return (
    <section className={classes.section} aria-labelledby={title && id}>
      {title && (
        <Group justify="space-between" align="start" mb="md" gap="xs">
          <div>
            <Title order={2} id={id}>
              {title}
            </Title>
            {description && <Note>{description}</Note>}
          </div>
          {actions && <Group gap="xs">{actions}</Group>}
        </Group>
      )}
      {children}
    </section>
  )
}

/** A wide and a narrow column, which stack on a small screen. */
export function SideBySide({ main, side }: { main: ReactNode; side: ReactNode }) {
  return (
    <div className={classes.columns}>
      <Stack>{main}</Stack>
      <Stack>{side}</Stack>
    </div>
  )
}

/** A line of secondary text. */
export function Note({ children }: { children: ReactNode }) {
  return (
    <Text size="xs" c="dimmed" fw={400} lh={1.5}>
      {children}
    </Text>
  )
}
