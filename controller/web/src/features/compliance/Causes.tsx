import { Anchor, Group } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { api, type Schemas } from '@/api'
import { useFilters } from '@/app/location'
import { capitalize, count, groupBy, someOf } from '@/text/format'
import { reasonField } from '@/ui/Action'
import { BulkAction } from '@/ui/BulkAction'
import { DataTable } from '@/ui/DataTable'
import type { Field } from '@/ui/Fields'
import { Note } from '@/ui/Page'
import { Detail } from '@/ui/Prose'
import { useSubjects } from '@/ui/pick'
import { RemedyButton } from '@/ui/remedy/RemedyButton'
import { Status } from '@/ui/Status'

type Finding = Schemas['RiskFinding']

export const tones = { critical: 'bad', high: 'warn', medium: 'busy', low: 'idle' } as const

export const ownerField: Field = { key: 'owner', label: 'Owner', pick: useSubjects, required: true }

export const acceptance = {
  description: 'The rule remains not met, but automatic remedies leave an accepted finding alone.',
  fields: [
    {
      key: 'duration',
      label: 'Expires after',
      choices: { '7d': '7 days', '30d': '30 days', '90d': '90 days', '365d': 'A year' },
      initial: '30d',
    },
    reasonField,
  ],
  body: ({ duration = '', reason = '' }) => ({ duration, reason }),
}

export function TriageAll({ findings }: { findings: Finding[] }) {
  const those = (state?: Finding['state']) => ({
    noun: 'finding',
    targets: findings
      .filter((finding) => !state || finding.state === state)
      .map(({ name, label }) => ({ name, title: label })),
  })
  return (
    <Group gap={4} justify="end" wrap="nowrap">
      <BulkAction
        {...those()}
        operation={api.assignFinding}
        label="Assign all"
        fields={[ownerField]}
        body={({ owner = '' }) => ({ owner })}
      />
      <BulkAction {...those('open')} {...acceptance} operation={api.acceptFinding} label="Accept all" />
      <BulkAction {...those('accepted')} operation={api.reopenFinding} label="Reopen all" />
    </Group>
  )
}

/** One row for each rule that is not met. The findings arrive with the highest risk first. */
export function Causes({ findings }: { findings: Finding[] }) {
  const [filters] = useFilters()
  const causes = groupBy(findings, ({ rule }) => rule).map(([name, members]) => ({
    name,
    members,
    worst: members[0],
    accepted: members.filter(({ state }) => state === 'accepted').length,
  }))
  return (
    <DataTable
      label="Causes"
      rows={causes}
      values={{
        Risk: ({ worst }) => `${worst.risk} ${worst.level}`,
        Affects: ({ members }) => [members.length, members.map(({ label }) => label)],
      }}
      columns={{
        Cause: ({ worst }) => (
          <>
            {capitalize(worst.problem)}
            <Detail text={worst.advice} />
            <RemedyButton command={worst.command} />
          </>
        ),
        Risk: ({ worst }) => <Status state={worst.level} tone={tones[worst.level]} />,
        Affects: ({ name, members, accepted }) => (
          <div>
            <Anchor
              display="inline-block"
              mih={24}
              renderRoot={(props) => <Link {...props} to="." search={{ ...filters, rule: name }} />}
            >
              {count(members.length, 'finding')}
              {accepted > 0 && `, ${accepted} accepted`}
            </Anchor>
            <Note>
              {someOf(
                members.map(({ label }) => label),
                2,
              )}
            </Note>
          </div>
        ),
        '': ({ members }) => <TriageAll findings={members} />,
      }}
    />
  )
}
