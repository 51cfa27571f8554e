import { Group, Stack, Text } from '@mantine/core'
import { api, type Schemas } from '@/api'
import { useTenant } from '@/app/location'
import { Action } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { Note } from '@/ui/Page'
import { Time } from '@/ui/Time'

/** What CSM cannot observe of a control, and its attestation. */
export function ManualPart({
  profile,
  control: { id, title, manual, attestation },
}: {
  profile: string
  control: Schemas['ControlResult']
}) {
  const tenant = useTenant()
  return (
    <Stack gap="xs">
      <Text>Manual part: {manual}</Text>
      {attestation && (
        <div>
          {attestation.evidence}
          <Note>
            Attested by <Actor actor={attestation.actor} /> <Time value={attestation.attestTime} />; expiry:{' '}
            <Time value={attestation.expireTime} />
          </Note>
        </div>
      )}
      <Group gap={4}>
        <Action
          operation={api.attestControl}
          name={tenant}
          small
          label="Attest"
          title={`Attest control ${id}`}
          description={`${title}. You state that its manual part is met. Its rules must still be met.`}
          fields={[
            {
              key: 'evidence',
              label: 'Evidence',
              description: 'What you checked, and where the records are',
              required: true,
            },
            {
              key: 'duration',
              label: 'Expires after',
              choices: { '30d': '30 days', '90d': '90 days', '180d': '180 days', '365d': 'A year' },
              initial: '90d',
            },
          ]}
          body={({ evidence = '', duration = '' }) => ({ profile, control: id, evidence, duration })}
          command={({ evidence, duration }) => [
            'compliance',
            'attest',
            profile,
            id,
            ['--ttl', duration],
            ['--evidence', evidence],
          ]}
        />
        <Action
          operation={api.withdrawAttestation}
          name={tenant}
          small
          hidden={!attestation}
          label="Withdraw"
          title={`Withdraw the attestation of control ${id}`}
          description="The control cannot be met until it is attested again."
          body={() => ({ profile, control: id })}
          command={() => ['compliance', 'attest', profile, id, '--withdraw']}
        />
      </Group>
    </Stack>
  )
}
