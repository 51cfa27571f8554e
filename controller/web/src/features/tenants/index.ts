import { Building2 } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const tenants: Feature = {
  menu: [{ label: 'Tenants', icon: Building2, group: 'Access', path: '/tenants', exact: true, needs: api.listTenants }],
  screens: {
    '/tenants': () => import('./TenantsScreen'),
    '/tenants/$tenant/residency': () => import('./ResidencyScreen'),
  },
}
