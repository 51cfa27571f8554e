import { CloseButton, Group, Paper, Stack } from '@mantine/core'
import { useEffect, useState } from 'react'
import { Notice } from './Notice'
import { Prose } from './Prose'
import type { Tone } from './Status'

interface Message {
  text: string
  tone: Tone
}

let show: (message: Message) => void = () => {}

/** Shows a short message in a corner, and reads it to users of screen readers. A warning stays until it is closed. */
export function announce(text: string, tone: Tone = 'ok') {
  show({ text, tone })
}

export function Announcements() {
  const [messages, setMessages] = useState<Message[]>([])
  useEffect(() => {
    show = (message) => {
      setMessages((old) => [...old.filter(({ text }) => text !== message.text), message])
      if (message.tone === 'ok') setTimeout(() => setMessages((old) => old.filter((other) => other !== message)), 5000)
    }
  }, [])
  return (
    <Stack
      role="status"
      pos="fixed"
      right={16}
      bottom={16}
      maw="min(26rem, 100vw - 32px)"
      gap="xs"
      style={{ zIndex: 300 }}
    >
      {messages.map((message) => (
        <Paper key={message.text} shadow="md" withBorder bg={`var(--${message.tone}-soft)`}>
          <Group gap={0} wrap="nowrap" pr="xs">
            <Notice tone={message.tone} title={<Prose text={message.text} />} />
            <CloseButton
              aria-label="Dismiss"
              onClick={() => setMessages(messages.filter((other) => other !== message))}
            />
          </Group>
        </Paper>
      ))}
    </Stack>
  )
}
