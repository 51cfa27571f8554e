import { Landmark } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const authorities: Feature = {
  menu: [
    {
      label: 'Authorities',
      icon: Landmark,
      group: 'Certificates',
      path: '/tenants/$tenant/authorities',
      needs: api.listAuthorities,
    },
  ],
  screens: {
    '/tenants/$tenant/authorities': () => import('./AuthoritiesScreen'),
    '/tenants/$tenant/authorities/$authority': () => import('./AuthorityScreen'),
  },
}
