import { Package } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const bundles: Feature = {
  menu: [
    {
      label: 'Bundles',
      icon: Package,
      group: 'Certificates',
      path: '/tenants/$tenant/bundles',
      needs: api.listBundles,
    },
  ],
  screens: {
    '/tenants/$tenant/bundles': () => import('./BundlesScreen'),
    '/tenants/$tenant/bundles/$bundle': () => import('./BundleScreen'),
  },
}
