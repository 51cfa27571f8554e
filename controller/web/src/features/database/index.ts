import type { Feature } from '@/app/feature'

const cluster = '/tenants/$tenant/clusters/$cluster'

export const database: Feature = {
  screens: {
    '/tenants/$tenant/databases': () => import('./DatabasesScreen'),
    [`${cluster}/access`]: () => import('./WhoScreen'),
    [`${cluster}/database`]: () => import('./DatabaseScreen'),
    [`${cluster}/databaseRoles/$role`]: () => import('./RoleScreen'),
    [`${cluster}/accessRequests`]: () => import('./RequestsScreen'),
    [`${cluster}/accessRequests/$request`]: () => import('./RequestScreen'),
    [`${cluster}/accessReviews`]: () => import('./ReviewsScreen'),
    [`${cluster}/accessReviews/$review`]: () => import('./ReviewScreen'),
  },
}
