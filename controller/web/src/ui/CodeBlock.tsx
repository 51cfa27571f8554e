import { ActionIcon } from '@mantine/core'
import { useClipboard } from '@mantine/hooks'
import { Check, Copy } from 'lucide-react'
import classes from './ui.module.css'

/** Text to paste elsewhere, with a button that copies it. */
export function CodeBlock({ code, label = 'command' }: { code: string; label?: string }) {
  const { copy, copied } = useClipboard()
  return (
    <div className={classes.code}>
      <pre>{code}</pre>
      <ActionIcon
        variant="subtle"
        color="gray"
        aria-label={copied ? 'Copied' : `Copy ${label}`}
        onClick={() => copy(code)}
      >
        {copied ? <Check size={15} /> : <Copy size={15} />}
      </ActionIcon>
    </div>
  )
}
