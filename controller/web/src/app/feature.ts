import type { FunctionComponent } from 'react'
import type { Filters } from './location'

/** The screens of one feature. The path of a resource's screen is its name in the API. */
export interface Feature {
  /** Each screen is loaded when it is first opened. */
  screens: Record<string, () => Promise<{ default: FunctionComponent }>>
  /** Paths that open another screen with these filters. The link's own filters stay. */
  redirects?: Record<string, { to: string; filters: Filters }>
}
