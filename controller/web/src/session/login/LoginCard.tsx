import { Stack, Text, Title } from '@mantine/core'
import { useDocumentTitle } from '@mantine/hooks'
import type { ReactNode } from 'react'
import logo from '@/app/logo.svg'
import { Section } from '@/ui/Page'

export function LoginCard({
  title,
  description,
  children,
}: {
  title: string
  description: string
  children: ReactNode
}) {
  useDocumentTitle(`${title} · CSM`)
  return (
    <Stack component="main" maw={420} mx="auto" px="md" pt="min(14vh, 8rem)" pb="xl" gap="lg">
      <Stack align="center" ta="center" gap={4}>
        <img src={logo} alt="" width={48} height={48} />
        <Title order={1} mt="sm" lts="-0.02em">
          {title}
        </Title>
        <Text c="dimmed">{description}</Text>
      </Stack>
      <Section>
        <Stack py={4}>{children}</Stack>
      </Section>
    </Stack>
  )
}
