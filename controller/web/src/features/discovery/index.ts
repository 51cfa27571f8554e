import type { Feature } from '@/app/feature'

export const discovery: Feature = {
  screens: {
    '/system/expiries': () => import('./ExpiriesScreen'),
    '/tenants/$tenant/inventory/$sha256': () => import('./ItemScreen'),
    '/tenants/$tenant/scans': () => import('./ScansScreen'),
    '/tenants/$tenant/scans/$scan': () => import('./ScanScreen'),
  },
}
