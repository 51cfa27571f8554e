import { Workflow } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const trustRules: Feature = {
  menu: [
    {
      label: 'Trust rules',
      icon: Workflow,
      group: 'Access',
      path: '/tenants/$tenant/trustRules',
      needs: api.listTrustRules,
    },
  ],
  screens: {
    '/tenants/$tenant/trustRules': () => import('./TrustRulesScreen'),
  },
}
