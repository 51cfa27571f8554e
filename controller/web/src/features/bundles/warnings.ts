import { announce } from '@/ui/Announcements'
import type { Bundle } from './bundle'

/** Announces the warnings about a new bundle. A missing gateway is none: the bundle's page has code that needs no gateway. */
export function announceWarnings({ warnings }: Bundle) {
  for (const warning of warnings ?? []) {
    if (!warning.startsWith('the cluster has no gateway')) announce(warning, 'warn')
  }
}
