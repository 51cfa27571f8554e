import type { ReactNode } from 'react'
import type { Tone } from './Status'
import classes from './ui.module.css'

export function Timeline({ label, children }: { label: string; children: ReactNode }) {
  return (
    <ol className={classes.timeline} aria-label={label}>
      {children}
    </ol>
  )
}

export function TimelineItem({ tone = 'idle', children }: { tone?: Tone; children: ReactNode }) {
  return <li data-tone={tone}>{children}</li>
}
