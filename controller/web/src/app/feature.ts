import type { FunctionComponent } from 'react'

/** The screens of one feature. The path of a resource's screen is its name in the API. */
export interface Feature {
  /** Each screen is loaded when it is first opened. */
  screens: Record<string, () => Promise<{ default: FunctionComponent }>>
}
