import { api, call } from '@/api'
import { Form } from '@/ui/Form'
import type { LoginResult } from './result'

interface Props {
  sources: { name: string; title?: string }[]
  onResult: (result: LoginResult) => Promise<void>
}

export function PasswordForm({ sources, onResult }: Props) {
  const choices = Object.fromEntries(sources.map(({ name, title }) => [name, title || name]))
  return (
    <Form
      fields={[
        { key: 'source', label: 'Account', choices, when: () => sources.length > 1 },
        { key: 'username', label: 'User name', required: true, autoComplete: 'username' },
        { key: 'password', label: 'Password', type: 'password', required: true, autoComplete: 'current-password' },
      ]}
      submitLabel="Log in"
      onSubmit={async ({ username = '', password = '', source = sources[0]?.name }) =>
        onResult(await call(api.login, '', { body: { username: username.trim(), password, source, cookie: true } }))
      }
    />
  )
}
