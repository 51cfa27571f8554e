import { KeyRound } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const roles: Feature = {
  menu: [
    {
      label: 'Roles',
      icon: KeyRound,
      group: 'Access',
      path: '/tenants/$tenant/roles',
      needs: api.listTenantRoleBindings,
    },
  ],
  screens: {
    '/tenants/$tenant/roles': () => import('./RolesScreen'),
  },
}
