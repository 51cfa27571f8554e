import type { Feature } from '@/app/feature'

export const discovery: Feature = {
  screens: {
    '/system/expiries': () => import('./ExpiriesScreen'),
    '/tenants/$tenant/inventory/$sha256': () => import('./ItemScreen'),
    '/tenants/$tenant/scans': () => import('./ScansScreen'),
    '/tenants/$tenant/scans/$scan': () => import('./ScanScreen'),
  },
  redirects: {
    '/tenants/$tenant/inventory': { to: '/tenants/$tenant/certificates', filters: { scope: 'inventory' } },
    '/tenants/$tenant/expiryCalendar': {
      to: '/tenants/$tenant/certificates',
      filters: { scope: 'inventory', calendar: 'shown' },
    },
  },
}
