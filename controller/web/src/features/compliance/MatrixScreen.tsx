import { Modal, Stack, Text } from '@mantine/core'
import { ClipboardCheck } from 'lucide-react'
import { api, type Schemas, useRead } from '@/api'
import { useFilters, useTenant } from '@/app/location'
import { label } from '@/text/format'
import { DataTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { Loaded } from '@/ui/Loaded'
import { Note, Page, Section } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { AssessNow } from './AssessNow'
import classes from './compliance.module.css'
import { ManualPart } from './ManualPart'
import { Observed } from './Observed'

const tones = { met: 'ok', 'not-met': 'bad', unknown: 'idle', 'not-applicable': 'idle' } as const
const marks = { met: '✓', 'not-met': '✗', unknown: '?' }

const Result = ({ result }: { result: keyof typeof tones }) => <Status tone={tones[result]}>{label(result)}</Status>
const counts = ({ met, notMet, unknown }: Schemas['Tally']) => `${met} met, ${notMet} not met, ${unknown} unknown`

export default function MatrixScreen() {
  const tenant = useTenant()
  const assessment = useRead(api.getAssessment, tenant)
  return (
    <Page title="Compliance" description={assessment.data?.disclaimer} actions={<AssessNow />}>
      <Loaded query={assessment}>
        {(value) =>
          value.time ? <Matrix assessment={value} /> : <Empty icon={ClipboardCheck} title="Not assessed yet" />
        }
      </Loaded>
    </Page>
  )
}

function Matrix({ assessment }: { assessment: Schemas['Assessment'] }) {
  const [filters, setFilters] = useFilters()
  const profiles = assessment.profiles ?? []
  const selected = profiles
    .flatMap((profile) => (profile.controls ?? []).map((control) => ({ profile, control })))
    .find(({ profile, control }) => `${profile.id}:${control.id}` === filters.control)
  return (
    <Section
      title="Controls"
      description={
        <>
          Select a control for its evidence. Assessed <Time value={assessment.time} />.
        </>
      }
    >
      <DataTable
        label="Compliance matrix"
        rows={profiles}
        rowKey={({ id }) => id}
        columns={{
          Profile: ({ title, tally, enforced }) => (
            <div style={{ minWidth: '13rem' }}>
              {title}
              <Note>
                {counts(tally)}
                {enforced && '; enforced'}
              </Note>
            </div>
          ),
          Result: ({ result }) => <Result result={result} />,
          Controls: (profile) => (
            <div className={classes.cells}>
              {profile.controls?.map(({ id, title, result }) => (
                <button
                  key={id}
                  type="button"
                  className={classes.cell}
                  data-tone={tones[result]}
                  title={`${title}: ${label(result)}`}
                  aria-haspopup="dialog"
                  onClick={() => setFilters({ control: `${profile.id}:${id}` })}
                >
                  <span role="img" aria-label={label(result)}>
                    {marks[result]}
                  </span>{' '}
                  {id}
                </button>
              ))}
            </div>
          ),
        }}
      />
      <Modal
        opened={!!selected}
        onClose={() => setFilters({ control: undefined })}
        size="xl"
        title={selected && `${selected.profile.title}, ${selected.control.id}: ${selected.control.title}`}
      >
        {selected && <Evidence {...selected} rules={assessment.rules ?? []} />}
      </Modal>
    </Section>
  )
}

interface EvidenceProps {
  profile: Schemas['ProfileResult']
  control: Schemas['ControlResult']
  rules: Schemas['RuleResult'][]
}

function Evidence({ profile, control, rules }: EvidenceProps) {
  const used = rules.filter(({ id }) => control.rules?.includes(id))
  return (
    <Stack align="stretch">
      <Text component="div">
        <Result result={control.result} /> {control.reason}
      </Text>
      {control.manual && <ManualPart profile={profile.id} control={control} />}
      {used.length > 0 && (
        <DataTable
          label="Rules"
          rows={used}
          rowKey={({ id }) => id}
          columns={{
            Rule: ({ title, tally, excepted }) => (
              <div>
                {title}
                <Note>
                  {counts(tally)}
                  {excepted > 0 && `; ${excepted} with an exception`}
                </Note>
              </div>
            ),
            Result: ({ result }) => <Result result={result} />,
            Evidence: ({ evidence, reason }) =>
              evidence?.length
                ? evidence.map((e) => (
                    <div key={e.resource}>
                      {marks[e.result]} {e.label}: {e.detail}
                      <Observed source={e.source} observeTime={e.observeTime} />
                    </div>
                  ))
                : reason,
          }}
        />
      )}
      <Note>{profile.note}</Note>
    </Stack>
  )
}
