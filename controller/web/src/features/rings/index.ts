import { Orbit } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const rings: Feature = {
  menu: [{ label: 'Rings', icon: Orbit, group: 'Operate', path: '/tenants/$tenant/clusters', needs: api.listClusters }],
  screens: {
    '/tenants/$tenant/clusters': () => import('./RingsScreen'),
    '/tenants/$tenant/clusters/$cluster': () => import('./RingScreen'),
    '/tenants/$tenant/clusters/$cluster/pushTargets': () => import('./PushScreen'),
    '/tenants/$tenant/clusters/$cluster/nodes/$node': () => import('./NodeScreen'),
  },
}
