import type { Feature } from '@/app/feature'

export const manual: Feature = {
  screens: {
    '/manual/$': () => import('./ManualScreen'),
  },
}
