import { UserCheck } from 'lucide-react'
import { api, useList } from '@/api'
import { useFilters, useTenant } from '@/app/location'
import { useHolds } from '@/session/permissions'
import { useUser } from '@/session/session'
import { filterValue } from '@/text/format'
import { reasonField } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { BulkAction } from '@/ui/BulkAction'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { ChoiceFilter } from '@/ui/FilterBar'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { ApprovalRules } from './ApprovalRules'
import { type Approval, ApprovalStatus, titleOf } from './describe'

const states = { '': 'Any state', pending: 'Pending', approved: 'Approved', denied: 'Denied', used: 'Completed' }

export default function ApprovalsScreen() {
  const tenant = useTenant()
  const [{ state }] = useFilters()
  const approvals = useList(api.listApprovals, tenant, {
    query: { filter: state && `state=${filterValue(state)}`, pageSize: 50 },
  })
  const denies = useHolds(tenant)(api.denyApproval)
  return (
    <Page title="Approvals" description="Requests that need a second person.">
      <Section title="Requests" actions={<ChoiceFilter param="state" label="State" choices={states} />}>
        <ListTable
          label="Requests"
          values={{ State: ({ state }) => (state === 'used' ? 'Completed' : state) }}
          list={approvals}
          bulk={denies && ((rows) => <DenyAll approvals={rows} />)}
          empty={<Empty icon={UserCheck} title={state ? 'No request is in this state' : 'No requests'} />}
          columns={{
            Request: (approval) => (
              <>
                <NameLink name={approval.name}>{titleOf(approval)}</NameLink>
                <Note>{approval.reason}</Note>
              </>
            ),
            State: (approval) => <ApprovalStatus approval={approval} />,
            Requester: ({ requester }) => <Actor actor={requester} />,
            Asked: ({ createTime }) => <Time value={createTime} />,
            'Decided by': ({ decider }) => <Actor actor={decider} />,
          }}
        />
      </Section>
      <ApprovalRules tenant={tenant} />
    </Page>
  )
}

/** There is no "Approve all", because an approver must read each request. */
function DenyAll({ approvals }: { approvals: Approval[] }) {
  const { actor, subject } = useUser()
  const open = approvals.filter(({ state, requester }) => state === 'pending' && ![actor, subject].includes(requester))
  return (
    <BulkAction
      operation={api.denyApproval}
      label="Deny all"
      noun="request"
      targets={open.map((approval) => ({ name: approval.name, title: titleOf(approval) }))}
      fields={[reasonField]}
      body={({ reason }) => ({ reason })}
    />
  )
}
