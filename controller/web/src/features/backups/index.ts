import { DatabaseBackup } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const backups: Feature = {
  menu: [{ label: 'Backups', icon: DatabaseBackup, group: 'System', path: '/system/backups', needs: api.listBackups }],
  screens: {
    '/system/backups': () => import('./BackupsScreen'),
  },
}
