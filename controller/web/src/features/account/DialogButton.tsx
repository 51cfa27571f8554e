import { Button, Modal } from '@mantine/core'
import { useDisclosure } from '@mantine/hooks'
import type { ReactNode } from 'react'
import { refreshAll } from '@/api'

/** A button with a dialog of several steps, which an Action cannot express. */
export function DialogButton({ label, children }: { label: string; children: (close: () => void) => ReactNode }) {
  const [opened, { open, close }] = useDisclosure(false, { onClose: refreshAll })
  return (
    <>
      <Button variant="default" size="xs" onClick={open}>
        {label}
      </Button>
      <Modal opened={opened} onClose={close} title={label} size="md" closeOnClickOutside={false}>
        {children(close)}
      </Modal>
    </>
  )
}
