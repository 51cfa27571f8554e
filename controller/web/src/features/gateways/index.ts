import type { Feature } from '@/app/feature'

/** The screen of a ring lists its gateways, so they need no menu item. */
export const gateways: Feature = {
  screens: { '/tenants/$tenant/clusters/$cluster/gateways/$gateway': () => import('./GatewayScreen') },
}
