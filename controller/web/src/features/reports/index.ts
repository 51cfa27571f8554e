import { ChartLine, FileText } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const reports: Feature = {
  menu: [
    {
      label: 'Posture',
      icon: ChartLine,
      group: 'Certificates',
      path: '/tenants/$tenant/dailyFigures',
      needs: api.listDailyFigures,
    },
    {
      label: 'Reports',
      icon: FileText,
      group: 'Certificates',
      path: '/tenants/$tenant/reports',
      needs: api.listReports,
    },
  ],
  screens: {
    '/tenants/$tenant/dailyFigures': () => import('./PostureScreen'),
    '/tenants/$tenant/reports': () => import('./ReportsScreen'),
  },
}
