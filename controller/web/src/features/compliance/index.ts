import { ClipboardCheck, ShieldAlert } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const compliance: Feature = {
  menu: [
    {
      label: 'Compliance',
      icon: ClipboardCheck,
      group: 'Certificates',
      path: '/tenants/$tenant/assessment',
      needs: api.getAssessment,
    },
    {
      label: 'Findings',
      icon: ShieldAlert,
      group: 'Certificates',
      path: '/tenants/$tenant/findings',
      needs: api.listFindings,
    },
  ],
  screens: {
    '/tenants/$tenant/assessment': () => import('./MatrixScreen'),
    '/tenants/$tenant/findings': () => import('./FindingsScreen'),
  },
}
