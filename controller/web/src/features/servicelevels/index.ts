import { Gauge } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const serviceLevels: Feature = {
  menu: [
    {
      label: 'Service levels',
      icon: Gauge,
      group: 'Operate',
      path: '/tenants/$tenant/serviceLevels',
      needs: api.getServiceLevels,
    },
  ],
  screens: {
    '/tenants/$tenant/serviceLevels': () => import('./ServiceLevelsScreen'),
  },
}
