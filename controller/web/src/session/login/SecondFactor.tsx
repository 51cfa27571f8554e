import { Button, Divider } from '@mantine/core'
import { Fingerprint } from 'lucide-react'
import { api, call } from '@/api'
import { useSend } from '@/api/useSend'
import { Form } from '@/ui/Form'
import { ProblemNotice } from '@/ui/Notice'
import { signChallenge } from '../webauthn'
import { LoginCard } from './LoginCard'
import type { LoginResult } from './result'

export interface Challenge {
  token: string
  methods: string[]
}

interface Props {
  challenge: Challenge
  onResult: (result: LoginResult) => Promise<void>
  onCancel: () => void
}

export function SecondFactor({ challenge: { token: mfaToken, methods }, onResult, onCancel }: Props) {
  const securityKey = useSend({
    mutationFn: async () => {
      const { token, options } = await call(api.beginWebauthnLogin, '', { body: { mfaToken } })
      const credential = await signChallenge(options)
      await onResult(await call(api.verifyLogin, '', { body: { mfaToken: token, credential } }))
    },
  })
  const description = methods.includes('totp')
    ? 'From your authenticator app, or a recovery code'
    : 'One of your recovery codes'
  return (
    <LoginCard title="Confirm that it is you" description="Your account asks for a second factor.">
      {methods.includes('webauthn') && (
        <>
          <Button
            variant="default"
            leftSection={<Fingerprint size={17} />}
            loading={securityKey.isPending}
            onClick={() => securityKey.send()}
          >
            Use a security key or passkey
          </Button>
          {securityKey.error && <ProblemNotice error={securityKey.error} />}
          <Divider label="or" />
        </>
      )}
      <Form
        fields={[{ key: 'code', label: 'Code', description, required: true, autoComplete: 'one-time-code' }]}
        submitLabel="Verify"
        onSubmit={async ({ code }) => onResult(await call(api.verifyLogin, '', { body: { mfaToken, code } }))}
      />
      <Button variant="subtle" c="var(--link)" onClick={onCancel}>
        Start again
      </Button>
    </LoginCard>
  )
}
