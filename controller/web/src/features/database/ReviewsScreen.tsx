import { ClipboardCheck } from 'lucide-react'
import { api, type Schemas, useList } from '@/api'
import { Action } from '@/ui/Action'
import { type Columns, ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Page, Section } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { ClusterLinks, useCluster } from './cluster'

const columns: Columns<Schemas['AccessReview']> = {
  Review: ({ name, title }) => <NameLink name={name}>{title}</NameLink>,
  State: ({ state }) => <Status state={state} />,
  Due: ({ dueTime }) => <Time value={dueTime} />,
  Kept: ({ kept }) => kept,
  Revoked: ({ revoked }) => revoked,
  Undecided: ({ undecided }) => undecided,
}

export default function ReviewsScreen() {
  const cluster = useCluster()
  const reviews = useList(api.listAccessReviews, cluster.name)
  return (
    <Page
      title={`Access reviews of ${cluster.id}`}
      parent={cluster.parent}
      description={<ClusterLinks cluster={cluster.name} />}
      actions={
        <Action
          operation={api.createAccessReview}
          name={cluster.name}
          label="Start a review"
          primary
          description="The review lists every role that can log in now."
          fields={[
            { key: 'id', label: 'Name', placeholder: '2026-q4', required: true, half: true },
            { key: 'dueIn', label: 'Due in', initial: '14d', half: true },
            { key: 'title', label: 'Title' },
          ]}
          body={({ id = '', title, dueIn }) => ({ id, title, dueIn })}
          command={({ id = 'NAME', title, dueIn }) =>
            cluster.command('review', 'start', id, ['--title', title], ['--due', dueIn])
          }
        />
      }
    >
      <Section>
        <ListTable
          label="Access reviews"
          list={reviews}
          columns={columns}
          empty={<Empty icon={ClipboardCheck} title="No reviews" />}
        />
      </Section>
    </Page>
  )
}
