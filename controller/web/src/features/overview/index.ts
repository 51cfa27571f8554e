import { LayoutDashboard } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const overview: Feature = {
  menu: [
    {
      label: 'Overview',
      icon: LayoutDashboard,
      group: 'Operate',
      path: '/tenants/$tenant',
      exact: true,
      needs: api.getDiagnosis,
    },
  ],
  screens: {
    '/': () => import('./StartScreen'),
    '/login': () => import('./StartScreen'),
    '/tenants/$tenant': () => import('./OverviewScreen'),
  },
}
