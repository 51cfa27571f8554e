import { Actor } from '@/ui/Actor'
import { DataTable } from '@/ui/DataTable'
import { Section } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { type Change, newestOf, titleOf } from './changes'

/** The newest changes that have ended. */
export function History({ changes }: { changes: Change[] }) {
  const newest = newestOf(changes)
  if (newest.length === 0) return null
  return (
    <Section title="Recent changes">
      <DataTable
        label="Recent changes"
        rows={newest}
        columns={{
          Change: titleOf,
          Result: (change) => <Status state={change.state} />,
          Reason: (change) => change.reason,
          'Started by': (change) => <Actor actor={change.creator} />,
          Ended: (change) => <Time value={change.endTime} />,
        }}
      />
    </Section>
  )
}
