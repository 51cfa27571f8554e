import { Bot } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const acme: Feature = {
  menu: [
    {
      label: 'ACME',
      icon: Bot,
      group: 'Certificates',
      path: '/tenants/$tenant/acmeDirectories',
      needs: api.listAcmeDirectories,
    },
  ],
  screens: {
    '/tenants/$tenant/acmeDirectories': () => import('./DirectoriesScreen'),
    '/tenants/$tenant/acmeDirectories/$directory': () => import('./DirectoryScreen'),
  },
}
