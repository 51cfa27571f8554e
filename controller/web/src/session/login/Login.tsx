import { Button, Divider, Loader, Text } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { api, call, useRead } from '@/api'
import { Loaded } from '@/ui/Loaded'
import { Notice, ProblemNotice } from '@/ui/Notice'
import { LoginCard } from './LoginCard'
import { PasswordForm } from './PasswordForm'
import type { LoginResult } from './result'
import { type Challenge, SecondFactor } from './SecondFactor'

// A one-time link, and an identity provider that asks for a second factor, both arrive in the fragment. The fragment
// reaches no server log. It is read once, and leaves the address bar and the history at once.
const fragment = new URLSearchParams(location.pathname === '/login' ? location.hash.slice(1) : '')
if (location.pathname === '/login') {
  const next = new URL(fragment.get('next') ?? '/', location.origin)
  history.replaceState(history.state, '', next.origin === location.origin ? next.href : '/')
}

function takeFromFragment(key: string): string | null {
  const value = fragment.get(key)
  fragment.delete(key)
  return value
}

export default function Login({ ended, onDone }: { ended: boolean; onDone: () => Promise<void> }) {
  const [challenge, setChallenge] = useState<Challenge>()
  const options = useRead(api.getLoginOptions)

  async function proceed(result: LoginResult) {
    if (result.state === 'mfaRequired') setChallenge({ token: result.mfaToken ?? '', methods: result.mfaMethods ?? [] })
    else await onDone()
  }

  const link = useMutation({
    mutationFn: async (token: string) =>
      proceed(await call(api.redeemLoginLink, '', { body: { token, cookie: true } })),
  })
  const redeem = link.mutate
  useEffect(() => {
    const [linkToken, token] = [takeFromFragment('link'), takeFromFragment('mfa')]
    if (linkToken) redeem(linkToken)
    if (token) setChallenge({ token, methods: takeFromFragment('methods')?.split(',') ?? [] })
  }, [redeem])

  if (challenge)
    return <SecondFactor challenge={challenge} onResult={proceed} onCancel={() => setChallenge(undefined)} />
  const next = encodeURIComponent(location.pathname + location.search)
  return (
    <LoginCard title="Log in to CSM" description="Cassandra Security Manager">
      {ended && (
        <Notice tone="idle" role="status" title="Your session has ended">
          <Text>Log in again to continue on this page.</Text>
        </Notice>
      )}
      {link.error && <ProblemNotice error={link.error} />}
      {link.isPending ? (
        <Loader mx="auto" role="status" aria-label="Logging in" />
      ) : (
        <Loaded query={options}>
          {({ sources }) => {
            const redirecting = sources?.filter((source) => source.browserUrl) ?? []
            return (
              <>
                {redirecting.map(({ name, title, browserUrl }) => (
                  <Button key={name} component="a" href={`${browserUrl}?next=${next}`} variant="default">
                    Continue with {title || name}
                  </Button>
                ))}
                {redirecting.length > 0 && <Divider label="or" />}
                <PasswordForm sources={sources?.filter((source) => source.kind !== 'oidc') ?? []} onResult={proceed} />
              </>
            )
          }}
        </Loaded>
      )}
    </LoginCard>
  )
}
