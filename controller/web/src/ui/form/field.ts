import type { ReactNode } from 'react'

/** What the user typed, by the keys of the fields. */
export type Values = Record<string, string | undefined>

export interface Field {
  key: string
  /** The member of the request that it fills, if that is not its key. */
  member?: string
  label: string
  description?: string
  placeholder?: string
  /** The value of a list has one item on each line. That of a file is its text. */
  type?: 'number' | 'password' | 'code' | 'list' | 'file'
  /** The items of the list may contain commas and spaces, as the names of users do. */
  commas?: boolean
  /** Names to offer, or a hook from pick.ts that reads them. */
  pick?: string[] | ((values: Values) => string[])
  /** Replaces the input by a component of the screen's own. */
  input?: (value: string, onChange: (value: string) => void, values: Values) => ReactNode
  /** Shown below the input, such as a test of its value. */
  below?: (values: Values) => ReactNode
  /** Makes the field a drop-down: its values, or labels by value. A required one with several choices starts empty. */
  choices?: string[] | Record<string, string>
  initial?: string
  required?: boolean
  autoComplete?: string
  /** Shares its row with the next field. */
  half?: boolean
  when?: (values: Values) => boolean
}
