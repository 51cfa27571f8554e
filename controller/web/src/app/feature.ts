import type { LucideIcon } from 'lucide-react'
import type { FunctionComponent } from 'react'
import type { Operation } from '@/api'

export const menuGroups = ['Operate', 'Certificates', 'Access', 'System'] as const

export interface MenuItem {
  label: string
  icon: LucideIcon
  group: (typeof menuGroups)[number]
  /** `$tenant` stands for the current tenant. */
  path: string
  /** The item is highlighted only at its own path, not below it. */
  exact?: boolean
  /** The item is shown only to users who hold this operation's permission somewhere. */
  needs?: Operation
  /** A role that sees the item even while it has nothing to list. */
  alsoFor?: string
}

/** The screens of one feature. The path of a resource's screen is its name in the API. */
export interface Feature {
  menu?: MenuItem[]
  /** Each screen is loaded when it is first opened. */
  screens: Record<string, () => Promise<{ default: FunctionComponent }>>
}
