import { createRootRoute, createRoute, createRouter, lazyRouteComponent, useMatch } from '@tanstack/react-router'
import { features } from '@/features'
import { Skeletons } from '@/ui/Loaded'
import { Frame } from './Frame'
import type { Feature } from './feature'
import { type Filters, ScreenName } from './location'
import { NotFound, ScreenFailed, ScreenNotLoaded } from './ScreenErrors'

const root = createRootRoute({ component: Frame })

function screenRoute([path, load]: [string, Feature['screens'][string]]) {
  // The router would answer a failed import with a reload, even while the controller is away.
  const Screen = lazyRouteComponent(() => load().catch(() => ({ default: ScreenNotLoaded })))
  function NamedScreen() {
    const name = useMatch({
      strict: false,
      select: (match) => decodeURIComponent(match.pathname).replace(/^\/|\/$/g, ''),
    })
    // The key drops the previous resource's rows and open dialogs.
    return (
      <ScreenName value={name}>
        <Screen key={name} />
      </ScreenName>
    )
  }
  NamedScreen.preload = Screen.preload
  return createRoute({ getParentRoute: () => root, path, component: NamedScreen })
}

const screens = features.flatMap((feature) => Object.entries(feature.screens)).map(screenRoute)

export const router = createRouter({
  routeTree: root.addChildren(screens),
  defaultPreload: 'intent',
  defaultPendingComponent: Skeletons,
  defaultPendingMinMs: 0,
  defaultNotFoundComponent: NotFound,
  defaultErrorComponent: ScreenFailed,
  scrollRestoration: true,
  // The default reads values as JSON, which turns a search for the serial 12e4 into a number.
  parseSearch: (search) => Object.fromEntries(new URLSearchParams(search)),
  stringifySearch: (filters: Filters) => {
    const search = new URLSearchParams(Object.entries(filters).filter((entry): entry is [string, string] => !!entry[1]))
    return search.size > 0 ? `?${search}` : ''
  },
})
