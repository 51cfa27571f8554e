import { Center } from '@mantine/core'
import { type Query, useQuery } from '@tanstack/react-query'
import { lazy, type ReactNode, Suspense, useEffect, useState } from 'react'
import { api, call, Problem } from '@/api'
import { sessionChanges } from '@/api/client'
import { queryClient } from '@/api/queries'
import { announce } from '@/ui/Announcements'
import { ProblemNotice } from '@/ui/Notice'
import { RestoreNotice } from '@/ui/RestoreNotice'
import { hasLostAccess, hasRole } from './permissions'
import { CurrentUser, otherTabs, type User } from './session'

const Login = lazy(() => import('./login/Login'))
const RequiredStep = lazy(() => import('./login/RequiredStep'))

const queryKey = ['session']

/** A user with a required step may ask who they are, but every other request is refused with that step's reason. */
async function readRequiredStep(): Promise<User['required']> {
  const checks = [{ permission: 'system:get', name: 'system' }]
  const reason = await call(api.canI, '', { body: { checks } }).then(
    () => '',
    (error) => error.reason,
  )
  if (reason === 'password-change-required') return 'changePassword'
  return reason === 'mfa-enrolment-required' ? 'enrolMfa' : undefined
}

/** The page must not keep what was read for another user, or with other roles. */
function followAccess(before: User | undefined, now: User | null) {
  const data = { predicate: (query: Query) => !!query.meta?.follows && query.queryKey[0] !== queryKey[0] }
  if (now?.actor !== before?.actor) return queryClient.removeQueries(data)
  if (!before || !now) return

  if (hasLostAccess(before, now)) {
    void queryClient.resetQueries(data)
    announce(hasRole(now) ? 'You have lost a part of your access' : 'Your last role has ended', 'warn')
  } else if (hasLostAccess(now, before) && !before.required) {
    void queryClient.invalidateQueries(data)
    announce('You have been given more access')
  }
}

async function readUser(): Promise<User | null> {
  const user = await Promise.all([call(api.whoami), readRequiredStep()]).then(
    ([who, required]) => ({ ...who, required }),
    (error) => {
      if (error instanceof Problem && error.status === 401) return null
      throw error
    },
  )
  followAccess(queryClient.getQueryData<User>(queryKey), user)
  return user
}

/** Asks who the user is while the first screen still loads. */
export const prefetchSession = () => queryClient.prefetchQuery({ queryKey, queryFn: readUser })

/** Shows its children to a logged-in user, and the login to all others. The address stays, so deep links survive. */
export function SessionGate({ children }: { children: ReactNode }) {
  const {
    data: user,
    error,
    refetch,
  } = useQuery({ queryKey, queryFn: readUser, refetchOnWindowFocus: 'always', meta: { follows: ['system/access'] } })
  // A link that logs in also replaces an existing session.
  const [linkPending, setLinkPending] = useState(() => /^#(link|mfa)=/.test(location.hash))
  const [hadSession, setHadSession] = useState(false)
  if (user && !hadSession) setHadSession(true)

  useEffect(() => {
    const check = () => void refetch({ cancelRefetch: false })
    sessionChanges.addEventListener('change', check)
    otherTabs.addEventListener('message', check)
    return () => {
      sessionChanges.removeEventListener('change', check)
      otherTabs.removeEventListener('message', check)
    }
  }, [refetch])

  async function loggedIn() {
    otherTabs.postMessage('changed')
    await refetch()
    setLinkPending(false)
  }

  if (user === null || linkPending) {
    return (
      <Suspense>
        <RestoreNotice />
        <Login ended={hadSession && !linkPending} onDone={loggedIn} />
      </Suspense>
    )
  }
  if (!user) {
    return (
      <Center component="main" h="100dvh" p="md">
        {error && <ProblemNotice error={error} onRetry={refetch} />}
      </Center>
    )
  }
  return (
    <CurrentUser key={user.actor} value={user}>
      <Suspense>{user.required ? <RequiredStep step={user.required} onDone={loggedIn} /> : children}</Suspense>
    </CurrentUser>
  )
}
