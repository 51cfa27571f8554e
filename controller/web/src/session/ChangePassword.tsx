import { api, call, useRead } from '@/api'
import { Form } from '@/ui/Form'
import { useUser } from './session'

export function ChangePassword({ hasPassword = true, onDone }: { hasPassword?: boolean; onDone: () => void }) {
  const byLink = useUser().method === 'link'
  const shortest = useRead(api.getLoginOptions).data?.minPasswordLength
  const fresh = { type: 'password', required: true, autoComplete: 'new-password' } as const
  return (
    <Form
      fields={[
        {
          ...fresh,
          key: 'currentPassword',
          label: 'Current password',
          autoComplete: 'current-password',
          required: !byLink,
          description: byLink ? 'Leave it empty if you have forgotten it' : undefined,
          when: () => hasPassword,
        },
        {
          ...fresh,
          key: 'newPassword',
          label: 'New password',
          description: shortest ? `At least ${shortest} characters` : undefined,
        },
        { ...fresh, key: 'repeated', label: 'Repeat the new password' },
      ]}
      submitLabel={hasPassword ? 'Change the password' : 'Set the password'}
      onSubmit={async ({ currentPassword = '', newPassword = '', repeated }) => {
        if (newPassword !== repeated) throw new Error('the two new passwords differ')
        await call(api.changeOwnPassword, '', { body: { currentPassword, newPassword } })
        onDone()
      }}
    />
  )
}
