import { TrendingUp } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const forecasts: Feature = {
  menu: [
    {
      label: 'Forecasts',
      icon: TrendingUp,
      group: 'Operate',
      path: '/tenants/$tenant/forecasts',
      needs: api.getRenewalForecast,
    },
  ],
  screens: {
    '/tenants/$tenant/forecasts': () => import('./ForecastsScreen'),
  },
}
