import { Button, Group } from '@mantine/core'
import { ShieldCheck } from 'lucide-react'
import { Fragment } from 'react'
import { api, type Schemas, useList, useRead } from '@/api'
import { useFilters, useTenant } from '@/app/location'
import { useHolds } from '@/session/permissions'
import { capitalize } from '@/text/format'
import { lastId, shortName } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { type Columns, DataTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { ChoiceFilter } from '@/ui/FilterBar'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section } from '@/ui/Page'
import { Detail } from '@/ui/Prose'
import { RemedyButton } from '@/ui/remedy/RemedyButton'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { AssessNow } from './AssessNow'
import { acceptance, Causes, ownerField, TriageAll, tones } from './Causes'
import classes from './compliance.module.css'
import { Observed } from './Observed'

type Finding = Schemas['RiskFinding']

const columns: Columns<Finding> = {
  Risk: ({ risk, level, reasons }) => (
    <div style={{ minWidth: '11rem' }}>
      <Status tone={tones[level]}>{`${risk} ${level}`}</Status>
      {reasons?.map(({ points, reason }) => (
        <Note key={reason}>
          +{points} {reason}
        </Note>
      ))}
    </div>
  ),
  Problem: ({ problem, advice, remedy, command }) => (
    <div>
      {problem}
      <Detail text={advice} />
      {!remedy && <RemedyButton command={command} />}
    </div>
  ),
  Subject: ({ resource, label, evidence, source, observeTime, unconfirmed }) => (
    <div>
      <NameLink name={resource}>{label}</NameLink>
      <Note>{evidence}</Note>
      <Observed source={source} observeTime={observeTime} />
      {unconfirmed && <Note>Unconfirmed: {unconfirmed}</Note>}
    </div>
  ),
  Owner: ({ owner, state, exception }) => (
    <div>
      {owner ?? 'None'}
      {state === 'accepted' && exception && (
        <Note>
          Accepted ({exception.reason}); expires <Time value={exception.expireTime} />
        </Note>
      )}
    </div>
  ),
  '': (finding) => <Actions finding={finding} />,
}

function Actions({ finding: { name, label, state, owner, remedy, missingSince } }: { finding: Finding }) {
  const id = lastId(name)
  return (
    <Group gap={4} justify="end">
      <Action
        operation={api.remediateFinding}
        name={name}
        small
        hidden={!remedy}
        danger={remedy?.action === 'revoke'}
        label={capitalize(remedy?.action ?? 'remedy')}
        command={() => ['compliance', 'finding', 'remediate', id]}
      />
      <Action
        operation={api.assignFinding}
        name={name}
        small
        label="Assign"
        // Each assessment can change a finding's ETag, so only the owner is compared.
        edits={{}}
        fields={[{ ...ownerField, initial: owner }]}
        body={({ owner = '' }) => ({ owner })}
        command={({ owner = '' }) => ['compliance', 'finding', 'assign', id, owner]}
      />
      <Action
        operation={api.acceptFinding}
        name={name}
        small
        hidden={state === 'accepted'}
        label="Accept"
        {...acceptance}
        command={({ duration, reason }) => [
          'compliance',
          'finding',
          'accept',
          id,
          ['--ttl', duration],
          ['--reason', reason],
        ]}
      />
      <Action
        operation={api.reopenFinding}
        name={name}
        small
        hidden={state !== 'accepted'}
        label="Reopen"
        command={() => ['compliance', 'finding', 'reopen', id]}
      />
      <Action
        operation={api.closeFinding}
        name={name}
        small
        hidden={!missingSince}
        label="Close"
        title={`Close the finding of ${label}`}
        confirmLabel="Close the finding"
        danger
        description="Deletes the finding with its owner and exception. Use it when the subject is retired."
        fields={[reasonField]}
        body={({ reason = '' }) => ({ reason })}
        command={({ reason }) => ['compliance', 'finding', 'close', id, ['--reason', reason]]}
      />
    </Group>
  )
}

function RiskChart({ findings, rules }: { findings: Finding[]; rules: Schemas['RuleResult'][] }) {
  const counts = Object.entries(tones).map(([level, tone]) => ({
    level,
    tone,
    count:
      findings.filter((finding) => finding.level === level).length +
      rules.reduce((sum, rule) => sum + (rule.unlistedByLevel?.[level] ?? 0), 0),
  }))
  const most = Math.max(1, ...counts.map(({ count }) => count))
  return (
    <div className={classes.bars}>
      {counts.map(({ level, tone, count }) => (
        <Fragment key={level}>
          <span>{capitalize(level)}</span>
          <div className={classes.bar} data-tone={tone} style={{ width: `${(100 * count) / most}%` }} />
          <b>{count}</b>
        </Fragment>
      ))}
    </div>
  )
}

function Remediations({ tenant }: { tenant: string }) {
  const all = useList(api.listRemediations, tenant, { query: { pageSize: 1000 } }).data ?? []
  const stoppedBy = useRead(api.getComplianceSettings, tenant).data?.stoppedBy
  if (all.length === 0) return null
  const latest = [...all].sort((a, b) => Date.parse(b.startTime) - Date.parse(a.startTime)).slice(0, 10)
  const resume = (
    <Action
      operation={api.resumeRemediation}
      name={tenant}
      hidden={!stoppedBy}
      label="Resume automatic remedies"
      command={() => ['compliance', 'resume']}
    />
  )
  return (
    <Section title="Latest remediations" actions={resume}>
      <DataTable
        label="Remediations"
        rows={latest}
        columns={{
          Remedy: ({ action, target }) => `${capitalize(action)} ${shortName(target)}`,
          State: ({ state, detail }) => (
            <div>
              <Status state={state} />
              <Detail text={detail} />
            </div>
          ),
          'Started by': ({ actor }) => <Actor actor={actor} />,
          Started: ({ startTime }) => <Time value={startTime} />,
        }}
      />
    </Section>
  )
}

export default function FindingsScreen() {
  const tenant = useTenant()
  const [{ level, state, rule }, setFilters] = useFilters()
  const all = useList(api.listFindings, tenant, { whole: true })
  const findings = (all.data ?? []).filter(
    (finding) =>
      (!level || finding.level === level) && (!state || finding.state === state) && (!rule || finding.rule === rule),
  )
  const triages = useHolds(tenant)(api.assignFinding)
  const assessment = useRead(api.getAssessment, tenant).data
  const unlisted = (assessment?.rules ?? []).reduce((sum, rule) => sum + rule.unlisted, 0)
  const notes = [
    all.hasMore && `This screen covers only the ${all.data?.length} highest risks.`,
    unlisted > 0 && `${unlisted} of these are listed only as others of their rule are resolved.`,
  ]
  const filters = (
    <>
      {rule && (
        <Button variant="default" onClick={() => setFilters({ rule: undefined })}>
          All causes
        </Button>
      )}
      <ChoiceFilter
        param="level"
        label="Risk"
        choices={{ '': 'Any risk', critical: 'Critical', high: 'High', medium: 'Medium', low: 'Low' }}
      />
      <ChoiceFilter param="state" label="State" choices={{ '': 'Any state', open: 'Open', accepted: 'Accepted' }} />
    </>
  )
  return (
    <Page
      title="Findings"
      description={
        <>
          What does not meet the rules of the enforced profiles.{' '}
          {assessment?.time && (
            <>
              Assessed <Time value={assessment.time} />.
            </>
          )}
        </>
      }
      actions={<AssessNow />}
    >
      <Section title="Open findings by risk" description={notes.filter(Boolean).join(' ')}>
        <RiskChart
          findings={all.data?.filter((finding) => finding.state === 'open') ?? []}
          rules={assessment?.rules ?? []}
        />
      </Section>
      <Section title={rule ? 'Findings of one cause' : 'By cause'} actions={filters}>
        <Loaded query={all}>
          {() => {
            if (findings.length === 0)
              return (
                <Empty
                  icon={ShieldCheck}
                  title={
                    all.data?.length
                      ? 'No finding matches'
                      : assessment?.time
                        ? 'No findings in the last assessment'
                        : 'Not assessed yet'
                  }
                />
              )
            if (!rule) return <Causes findings={findings} />
            return (
              <DataTable<Finding>
                label="Findings"
                rows={findings}
                columns={columns}
                bulk={triages && ((rows) => <TriageAll findings={rows} />)}
              />
            )
          }}
        </Loaded>
      </Section>
      <Remediations tenant={tenant} />
    </Page>
  )
}
