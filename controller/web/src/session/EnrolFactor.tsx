import { Button, Stack, Text } from '@mantine/core'
import { Fingerprint, Smartphone } from 'lucide-react'
import { useState } from 'react'
import { api, call } from '@/api'
import { useSend } from '@/api/useSend'
import { CodeBlock } from '@/ui/CodeBlock'
import { Form } from '@/ui/Form'
import { Notice, ProblemNotice } from '@/ui/Notice'
import { createCredential } from './webauthn'

/** Adds an authenticator app or a security key. The first factor also yields the recovery codes. */
export function EnrolFactor({ onDone }: { onDone: () => void }) {
  const [codes, setCodes] = useState<string[]>()
  const [namingKey, setNamingKey] = useState(false)
  const totp = useSend({ mutationFn: () => call(api.beginTotp) })
  const enrolled = ({ recoveryCodes }: { recoveryCodes?: string[] | null }) =>
    recoveryCodes?.length ? setCodes(recoveryCodes) : onDone()

  if (codes) {
    return (
      <Stack>
        <RecoveryCodes codes={codes} />
        <Button onClick={onDone}>I have saved them</Button>
      </Stack>
    )
  }
  if (totp.data) {
    const { token, secret, qrCode } = totp.data
    return (
      <Stack>
        <Text>Scan this with your authenticator app, or type the secret into it.</Text>
        <img
          src={qrCode}
          alt="QR code of the secret"
          width={208}
          height={208}
          style={{ alignSelf: 'center', padding: 12, background: 'white', borderRadius: 8 }}
        />
        <CodeBlock code={secret} label="secret" />
        <Form
          fields={[{ key: 'code', label: 'Code from the app', required: true, autoComplete: 'one-time-code' }]}
          submitLabel="Confirm"
          onSubmit={async ({ code = '' }) => enrolled(await call(api.confirmTotp, '', { body: { token, code } }))}
        />
      </Stack>
    )
  }
  if (namingKey) {
    return (
      <Form
        fields={[{ key: 'label', label: 'Name of the key', initial: 'Security key', required: true }]}
        submitLabel="Register the key"
        onSubmit={async ({ label = '' }) => {
          const { token, options } = await call(api.beginWebauthn)
          enrolled(
            await call(api.confirmWebauthn, '', {
              body: { token, label, credential: await createCredential(options) },
            }),
          )
        }}
      />
    )
  }
  return (
    <Stack gap="xs">
      <Button
        variant="default"
        leftSection={<Smartphone size={17} />}
        loading={totp.isPending}
        onClick={() => totp.send()}
      >
        Authenticator app
      </Button>
      <Button variant="default" leftSection={<Fingerprint size={17} />} onClick={() => setNamingKey(true)}>
        Security key or passkey
      </Button>
      {totp.error && <ProblemNotice error={totp.error} />}
    </Stack>
  )
}

export function RecoveryCodes({ codes }: { codes: string[] }) {
  return (
    <>
      <Notice tone="warn" role="status" title="Save your recovery codes now">
        <Text>Each replaces your second factor once. They are not shown again.</Text>
      </Notice>
      <CodeBlock code={codes.join('\n')} label="recovery codes" />
    </>
  )
}
