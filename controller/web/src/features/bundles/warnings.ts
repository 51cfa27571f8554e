import { announce } from '@/ui/Announcements'
import type { Bundle } from './bundle'

/** Announces the warnings about a new bundle. A missing gateway is only a note: the bundle's page has code that needs no gateway. */
export function announceWarnings({ warnings, notes }: Bundle) {
  for (const warning of warnings ?? []) {
    if (!notes?.includes(warning)) announce(warning, 'warn')
  }
}
