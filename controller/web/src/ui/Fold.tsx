import { Stack } from '@mantine/core'
import { type ReactNode, useState } from 'react'

/** Details that most readers do not need. It renders its children only while it is open. */
export function Fold({ title, children }: { title: string; children: ReactNode }) {
  const [open, setOpen] = useState(false)
  return (
    <details open={open} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{title}</summary>
      {open && (
        <Stack gap="xs" mt="xs" pl={4} mah={480} tabIndex={0} style={{ overflowY: 'auto' }}>
          {children}
        </Stack>
      )}
    </details>
  )
}
