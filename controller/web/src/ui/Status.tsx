import type { ReactNode } from 'react'
import { label } from '@/text/format'
import classes from './ui.module.css'

export type Tone = 'ok' | 'busy' | 'warn' | 'bad' | 'idle'

const statesByTone: Record<Exclude<Tone, 'idle'>, string> = {
  ok: 'accepted active allowed approved done healthy issuing leader ok proved proven ready renewing succeeded success voter',
  busy: 'aborting connecting moving open opening queued rolling-back running told',
  warn: `contested degraded frozen installed-unproven lapsed paused pending read-only rolled-back sealed silent suspended
    unproved unproven waiting warning writing`,
  bad: `blocker critical denied down error expired failed failing halted locked no-quorum refused revoked unreachable
    wrong-leaf`,
}

const tones = new Map(
  Object.entries(statesByTone).flatMap(([tone, states]) => states.split(/\s+/).map((state) => [state, tone as Tone])),
)

/** The tone of a state or severity of the API. Unknown states are neutral. */
export function toneOf(state: string): Tone {
  return tones.get(state) ?? 'idle'
}

/** A badge. Give it a state of the API, or a tone and a text. */
export function Status({ state = '', tone, children }: { state?: string; tone?: Tone; children?: ReactNode }) {
  return (
    <span className={classes.status} data-tone={tone ?? toneOf(state)}>
      {children ?? label(state.replace(/unprove[dn]/, 'not-proved').replace('proven', 'proved'))}
    </span>
  )
}
