import { Group } from '@mantine/core'
import { ClipboardCheck, Download } from 'lucide-react'
import { api, download, type Schemas, useList, useRead } from '@/api'
import { useScreenName } from '@/app/location'
import { actorName, lastId } from '@/text/names'
import { Action, optionalReasonField } from '@/ui/Action'
import { BulkAction } from '@/ui/BulkAction'
import { type Columns, ListTable } from '@/ui/DataTable'
import { saveFile } from '@/ui/download'
import { Empty } from '@/ui/Empty'
import { Note, Page, Section } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { useCluster } from './cluster'

type Item = Schemas['AccessReviewItem']

const outcomes = { ending: 'Revoked, ending', ended: 'Revoked', manual: 'Drop it by hand' }

function Decision({ item: { decision, outcome, decider, comment } }: { item: Item }) {
  if (!decision) return <Status tone="idle">Undecided</Status>
  return (
    <div>
      {outcome ? (
        <Status tone={outcome === 'ended' ? 'bad' : 'warn'}>{outcomes[outcome]}</Status>
      ) : (
        <Status tone="ok">Kept</Status>
      )}
      <Note>{[decider && actorName(decider), comment].filter(Boolean).join(': ')}</Note>
    </div>
  )
}

function Decide({ item, decision, open }: { item: Item; decision: 'keep' | 'revoke'; open: boolean }) {
  const name = useScreenName()
  const cluster = useCluster()
  const label = decision === 'keep' ? 'Keep' : 'Revoke'
  const isNeeded = decision === 'revoke' && item.source === 'csm'
  return (
    <Action
      operation={api.decideAccessReview}
      name={name}
      label={label}
      title={`${label} ${item.role}`}
      small
      danger={decision === 'revoke'}
      hidden={!open || item.decision === decision || item.decision === 'revoke' || isNeeded}
      fields={[optionalReasonField]}
      body={({ reason }) => ({ role: item.role, decision, comment: reason })}
      command={({ reason }) => cluster.command('review', decision, lastId(name), item.role, ['--reason', reason])}
    />
  )
}

const columnsFor = (open: boolean): Columns<Item> => ({
  Role: ({ role, source, holder, owner }) => (
    <div>
      {role}
      <Note>{source === 'foreign' ? 'Not owned by CSM' : holder}</Note>
      {owner && <Note>Owner: {owner}</Note>}
    </div>
  ),
  Access: ({ access }) => access?.map((line) => <Note key={line}>{line}</Note>),
  Since: ({ sinceTime }) => <Time value={sinceTime} />,
  'Last use': ({ lastUseTime }) => (lastUseTime ? <Time value={lastUseTime} /> : 'Not seen'),
  Decision: (item) => <Decision item={item} />,
  '': (item) => (
    <Group gap="xs" wrap="nowrap">
      <Decide item={item} decision="keep" open={open} />
      <Decide item={item} decision="revoke" open={open} />
    </Group>
  ),
})

export default function ReviewScreen() {
  const name = useScreenName()
  const cluster = useCluster()
  const review = useRead(api.getAccessReview, name).data
  const items = useList(api.listAccessReviewItems, name, { follows: [name, `${cluster.name}/databaseRoles`] })
  return (
    <Page
      title={review?.title ?? lastId(name)}
      parent={{ label: `Access reviews of ${cluster.id}`, name: `${cluster.name}/accessReviews` }}
      status={review && <Status state={review.state} />}
      description={
        review && (
          <>
            {review.kept} kept, {review.revoked} revoked, {review.undecided} undecided. Due{' '}
            <Time value={review.dueTime} />.
          </>
        )
      }
      actions={
        <>
          <Action
            operation={api.exportAccessReview}
            name={name}
            label="Export"
            icon={Download}
            description="A CSV file with every login and its decision."
            run={async () =>
              saveFile(`${cluster.id}-${lastId(name)}.csv`, await download(api.exportAccessReview, name))
            }
            command={() => cluster.command('review', 'export', lastId(name))}
          />
          <Action
            operation={api.closeAccessReview}
            name={name}
            label="Close the review"
            primary
            hidden={!review || review.state === 'closed'}
            command={() => cluster.command('review', 'close', lastId(name))}
          />
        </>
      }
    >
      <Section>
        <ListTable
          label="Logins"
          values={{ Decision: ({ decision }) => decision || 'undecided' }}
          bulk={
            review?.state === 'open' &&
            ((rows) => (
              <BulkAction
                operation={api.decideAccessReview}
                label="Keep all"
                noun="login"
                targets={rows.filter(({ decision }) => !decision).map(({ role }) => ({ name, title: role }))}
                fields={[optionalReasonField]}
                body={({ reason }, { title }) => ({ role: title, decision: 'keep', comment: reason })}
              />
            ))
          }
          list={items}
          rowKey={({ role }) => role}
          columns={columnsFor(review?.state === 'open')}
          empty={<Empty icon={ClipboardCheck} title="You own no login of this review" />}
        />
      </Section>
    </Page>
  )
}
