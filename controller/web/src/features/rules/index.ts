import { ScrollText } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const rules: Feature = {
  menu: [
    {
      label: 'Templates and policies',
      icon: ScrollText,
      group: 'Certificates',
      path: '/tenants/$tenant/rules',
      needs: api.listPolicies,
    },
  ],
  screens: {
    '/tenants/$tenant/rules': () => import('./RulesScreen'),
    '/tenants/$tenant/templates/$rule': () => import('./RuleScreen'),
    '/tenants/$tenant/policies/$rule': () => import('./RuleScreen'),
  },
}
