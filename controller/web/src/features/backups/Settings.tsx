import { Text } from '@mantine/core'
import { api, type Schemas } from '@/api'
import { Action } from '@/ui/Action'
import { Facts } from '@/ui/Facts'
import { Section } from '@/ui/Page'

type Props = { settings: Schemas['BackupSettings'] }

const schedules: Record<string, string> = {
  '1h0m0s': 'Every hour',
  '6h0m0s': 'Every 6 hours',
  '24h0m0s': 'Every day',
  '0s': 'Only on request',
}

const withoutZeros = (every = '') => every.replace(/(?<=[hm])0[ms]/g, '')
const scheduleOf = (every: string) => schedules[every] ?? `Every ${withoutZeros(every)}`
const placeOf = (to = '') => to.replace(/^file:\/\//, 'Folder ').replace(/^s3:\/\//, 'Bucket ')

export function EditSettings({ settings }: Props) {
  const { to, every, keep, enabled, fixed, destinations } = settings
  return (
    <Action
      operation={api.updateBackupSettings}
      name=""
      label={enabled ? 'Edit settings' : 'Set up backups'}
      description="If all controllers are lost, only the recovery share opens a backup. Keep the share and a copy of the backups on other machines."
      confirmLabel="Save"
      small
      hidden={fixed}
      edits={settings}
      fields={[
        {
          key: 'to',
          label: 'Destination',
          description: 'To offer another folder or a bucket, add it to backup.destinations in controller.yaml.',
          choices: Object.fromEntries((destinations ?? []).map((place) => [place, placeOf(place)])),
          initial: to,
          required: true,
        },
        { key: 'every', label: 'Schedule', choices: { ...schedules, [every]: scheduleOf(every) }, initial: every },
        {
          key: 'keep',
          label: 'Backups to keep',
          description: '0 keeps all.',
          type: 'number',
          initial: String(keep),
          required: true,
        },
      ]}
      body={({ to, every, keep }) => ({ to, every, keep: Number(keep) })}
      command={({ to, every, keep }) => [
        'backup',
        'settings',
        ['--to', to],
        ['--every', withoutZeros(every)],
        ['--keep', keep],
      ]}
    />
  )
}

export function Settings({ settings }: Props) {
  const { to, every, keep, enabled, fixed } = settings
  return (
    <Section
      title="Settings"
      description={fixed ? 'They are set in controller.yaml.' : undefined}
      actions={<EditSettings settings={settings} />}
    >
      {enabled ? (
        <Facts
          facts={{ Destination: placeOf(to), Schedule: scheduleOf(every), Keep: keep ? `The newest ${keep}` : 'All' }}
        />
      ) : (
        <Text>{to ? `${placeOf(to)} is not offered by this controller.` : 'Backups are not set up.'}</Text>
      )}
    </Section>
  )
}
