import { ShieldAlert } from 'lucide-react'
import { api, type Schemas } from '@/api'
import { EnrolFactor, RecoveryCodes } from '@/session/EnrolFactor'
import { count } from '@/text/format'
import { Action } from '@/ui/Action'
import { DataTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { Section } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { DialogButton } from './DialogButton'

const kinds = { totp: 'Authenticator app', webauthn: 'Security key' }

export function Factors({ user: { factors, recoveryCodesLeft = 0 } }: { user: Schemas['User'] }) {
  const actions = (
    <>
      <Action
        operation={api.newRecoveryCodes}
        name=""
        label="New recovery codes"
        small
        hidden={!factors?.length}
        description="Your current recovery codes stop working."
        command={() => ['account', 'mfa', 'recovery-codes']}
        showResult={({ recoveryCodes }) => <RecoveryCodes codes={recoveryCodes ?? []} />}
      />
      <DialogButton label="Add a second factor">{(close) => <EnrolFactor onDone={close} />}</DialogButton>
    </>
  )
  return (
    <Section
      title="Second factors"
      description={factors?.length ? `${count(recoveryCodesLeft, 'recovery code')} left` : undefined}
      actions={actions}
    >
      {factors?.length ? (
        <DataTable
          label="Second factors"
          rows={factors}
          rowKey={({ id }) => id}
          columns={{
            Factor: ({ label, kind }) => label || kinds[kind],
            Added: ({ createTime }) => <Time value={createTime} />,
            'Last used': ({ lastUseTime }) => (lastUseTime ? <Time value={lastUseTime} /> : 'Never'),
            '': ({ id, label, kind }) => (
              <Action
                operation={api.removeFactor}
                name={`account/factors/${id}`}
                label="Remove"
                small
                danger
                title={`Remove ${label || kinds[kind]}`}
                command={() => ['account', 'mfa', 'remove', id]}
              />
            ),
          }}
        />
      ) : (
        <Empty
          icon={ShieldAlert}
          title="No second factor"
          hint="With one, a stolen password is not enough to log in."
        />
      )}
    </Section>
  )
}
