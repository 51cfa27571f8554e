import { UserCheck } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const approvals: Feature = {
  menu: [
    {
      label: 'Approvals',
      icon: UserCheck,
      group: 'Access',
      path: '/tenants/$tenant/approvals',
      needs: api.listApprovals,
    },
  ],
  screens: {
    '/tenants/$tenant/approvals': () => import('./ApprovalsScreen'),
    '/tenants/$tenant/approvals/$approval': () => import('./ApprovalScreen'),
  },
}
