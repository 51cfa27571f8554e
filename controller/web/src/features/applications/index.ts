import { Boxes } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const applications: Feature = {
  menu: [
    {
      label: 'Applications',
      icon: Boxes,
      group: 'Certificates',
      path: '/tenants/$tenant/applications',
      needs: api.listApplications,
      alsoFor: 'developer',
    },
  ],
  screens: {
    '/tenants/$tenant/applications': () => import('./ApplicationsScreen'),
    '/tenants/$tenant/applications/$application': () => import('./ApplicationScreen'),
  },
}
