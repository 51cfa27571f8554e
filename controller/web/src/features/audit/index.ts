import { History } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const audit: Feature = {
  menu: [
    {
      label: 'Audit log',
      icon: History,
      group: 'System',
      path: '/tenants/$tenant/auditEntries',
      needs: api.listTenantAuditEntries,
    },
  ],
  screens: {
    '/tenants/$tenant/auditEntries': () => import('./AuditScreen'),
  },
}
