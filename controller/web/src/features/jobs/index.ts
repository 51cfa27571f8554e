import { ListChecks } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const jobs: Feature = {
  menu: [{ label: 'Jobs', icon: ListChecks, group: 'System', path: '/tenants/$tenant/jobs', needs: api.listJobs }],
  screens: {
    '/tenants/$tenant/jobs': () => import('./JobsScreen'),
  },
}
