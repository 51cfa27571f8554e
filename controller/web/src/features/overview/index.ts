import type { Feature } from '@/app/feature'

export const overview: Feature = {
  screens: {
    // Most users go on to the overview, so it loads while the controller checks the session.
    '/': () => Promise.all([import('./StartScreen'), import('./OverviewScreen')]).then(([start]) => start),
    '/login': () => import('./StartScreen'),
    '/tenants/$tenant/setup': () => import('../onboarding/SetupScreen'),
    '/tenants/$tenant': () => import('./OverviewScreen'),
  },
}
