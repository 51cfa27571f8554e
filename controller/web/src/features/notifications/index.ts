import { Bell } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const notifications: Feature = {
  menu: [
    {
      label: 'Notifications',
      icon: Bell,
      group: 'System',
      path: '/tenants/$tenant/channels',
      needs: api.listTenantChannels,
    },
  ],
  screens: {
    '/tenants/$tenant/channels': () => import('./NotificationsScreen'),
  },
}
