import { Stack } from '@mantine/core'
import { api, useRead } from '@/api'
import { Action, optionalReasonField } from '@/ui/Action'
import { Findings, ProblemNotice } from '@/ui/Notice'
import { Note, Section } from '@/ui/Page'

/** The report of a restored system, until it resumes. */
export function RestoreReview() {
  const { data: report, error, refetch } = useRead(api.getRestore)
  if (error) return <ProblemNotice error={error} onRetry={refetch} />
  if (!report || report.state === 'none' || report.state === 'resumed') return null
  const unfinished = report.unfinished?.map((finding) => ({ ...finding, message: `Unfinished ${finding.message}` }))
  const findings = [...(report.endedAccess ?? []), ...(report.differences ?? []), ...(unfinished ?? [])]
  return (
    <Section
      title={`Restored from ${report.source}`}
      description="What differs from the backup, and what CSM does when it resumes."
      actions={
        <Action
          operation={api.resumeRestore}
          name=""
          label="Resume"
          primary
          hidden={report.state !== 'held'}
          fields={[optionalReasonField]}
          command={({ reason }) => ['backup', 'resume', ...(reason ? ['--reason', reason] : [])]}
        />
      }
    >
      <Stack gap="xs">
        <Findings findings={findings.map(({ next, ...finding }) => ({ ...finding, remedy: next }))} />
        <Findings findings={report.repeat?.map((text) => ({ message: `Repeat by hand: ${text}` }))} tone="idle" />
        <Note>Work that waits: {report.waiting?.join('; ')}.</Note>
      </Stack>
    </Section>
  )
}
