import { Boxes, CalendarDays, Hourglass, Radar } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

const group = 'Certificates'

export const discovery: Feature = {
  menu: [
    { label: 'Inventory', icon: Boxes, group, path: '/tenants/$tenant/inventory', needs: api.listInventory },
    {
      label: 'Expiry calendar',
      icon: CalendarDays,
      group,
      path: '/tenants/$tenant/expiryCalendar',
      needs: api.getExpiryCalendar,
    },
    { label: 'What expires', icon: Hourglass, group, path: '/system/expiries' },
    { label: 'Scans', icon: Radar, group, path: '/tenants/$tenant/scans', needs: api.listScans },
  ],
  screens: {
    '/system/expiries': () => import('./ExpiriesScreen'),
    '/tenants/$tenant/inventory': () => import('./InventoryScreen'),
    '/tenants/$tenant/inventory/$sha256': () => import('./ItemScreen'),
    '/tenants/$tenant/expiryCalendar': () => import('./CalendarScreen'),
    '/tenants/$tenant/scans': () => import('./ScansScreen'),
    '/tenants/$tenant/scans/$scan': () => import('./ScanScreen'),
  },
}
