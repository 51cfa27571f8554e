import { api, type Operation, type Schemas, useList } from '@/api'
import { useRestored } from '@/api/restored'
import { type Approval, titleOf } from '@/features/approvals/describe'
import { useSummaries } from '@/session/diagnosis'
import { can, hasPermission, useHolds } from '@/session/permissions'
import { useUser } from '@/session/session'
import { useTenants } from '@/session/tenants'
import { count, label } from '@/text/format'
import { actorName, ancestor, isWithin, lastId, shortName } from '@/text/names'
import { remedyOf } from '@/ui/remedy/remedies'

export interface Task {
  /** The resource whose screen has the button. Its menu entry gets the badge. */
  screen: string
  title: string
  detail: string
  /** The label of the button that opens the screen. */
  verb?: string
  since?: string
}

/** These waits depend on who the user is, or have more details in their own lists. */
const listedInDetail = ['approval-pending', 'approval-unused', 'join-pending', 'restore-held', 'review-overdue']

function taskOf(finding: Schemas['DoctorFinding'], tenant: string): Task {
  const { resource = '', message, waitsFor = '', command } = finding
  const cluster = ancestor(resource, 'clusters')
  const [noun = ''] = waitsFor.split(':')
  const process = noun === 'migration' ? 'Security change' : label(noun)
  const remedy = remedyOf(command, tenant)
  if (remedy?.operation === api.listOrders)
    return {
      screen: remedy.name,
      title: `Requests of ${lastId(cluster)}`,
      detail: message,
      verb: 'Open',
    }
  // No screen shows the system's own rotation.
  if (!cluster && !remedy)
    return {
      screen: tenant,
      title: process,
      detail: [message, command && `\`${command.line}\``].filter(Boolean).join('; '),
    }
  return {
    screen: cluster || (remedy?.screen ?? tenant),
    title: cluster ? `${process} of ${lastId(cluster)}` : `${process}: ${shortName(resource)}`,
    detail: message,
    verb: 'Continue',
  }
}

/** The work in the current tenant that goes on only when a person acts, and that this user may do. */
export function useWaiting(): { tasks: Task[]; error?: Error | null } {
  const user = useUser()
  const tenant = `tenants/${useTenants().current}`
  const holds = useHolds(tenant)
  const ifHeld = (...operations: Operation[]) => ({ whole: true, enabled: operations.every(holds) })
  const pending = useList(api.listApprovals, tenant, {
    ...ifHeld(api.listApprovals, api.approveApproval),
    query: { filter: 'state=pending' },
  })
  const approved = useList(api.listApprovals, tenant, {
    ...ifHeld(api.listApprovals),
    query: { filter: 'state=approved' },
  })
  const diagnosis = useSummaries(tenant)
  const bundles = useList(api.listBundles, tenant, ifHeld(api.listBundles))
  const reviews = useList(
    api.listAccessReviews,
    `${tenant}/clusters/-`,
    ifHeld(api.listAccessReviews, api.createAccessReview),
  )
  const joins = useList(api.listRequests, tenant, ifHeld(api.listRequests, api.approveRequest))

  const tasks: Task[] = []
  if (useRestored() === 'held' && can(user, api.resumeRestore, ''))
    tasks.push({
      screen: 'system/backups',
      title: 'Restored system',
      detail: 'It changes nothing until you resume it',
      verb: 'Review',
    })
  for (const { name, cluster, node, state, createTime } of joins.data ?? []) {
    if (state === 'pending' && can(user, api.approveRequest, name, cluster))
      tasks.push({
        screen: cluster,
        title: `Join of ${shortName(node)}`,
        detail: 'A host asks for approval',
        verb: 'Review',
        since: createTime,
      })
  }
  for (const { name, undecided, createTime } of reviews.data ?? [])
    if (undecided > 0 && can(user, api.closeAccessReview, name))
      tasks.push({
        screen: name,
        title: `Access review ${shortName(name)}`,
        detail: count(undecided, 'undecided login'),
        verb: 'Review',
        since: createTime,
      })
  const isOwn = ({ requester }: Approval) => requester === user.actor || requester === user.subject
  for (const approval of pending.data ?? []) {
    const { name, requester, firstApprover, createTime } = approval
    if (!isOwn(approval) && firstApprover !== user.subject && can(user, api.approveApproval, name))
      tasks.push({
        screen: name,
        title: titleOf(approval),
        detail: `${actorName(requester)} asks for approval`,
        verb: 'Review',
        since: createTime,
      })
  }
  for (const approval of approved.data?.filter(isOwn) ?? [])
    tasks.push({
      screen: approval.name,
      title: titleOf(approval),
      detail: 'Your request is approved',
      verb: 'Complete',
      since: approval.decideTime,
    })
  for (const wait of diagnosis.waits)
    if (!listedInDetail.includes(wait.type ?? '') && hasPermission(user, wait.waitsFor ?? '', wait.resource ?? ''))
      tasks.push(taskOf(wait, tenant))
  for (const { name, versions, renewalDue } of bundles.data?.filter(({ owner }) => owner === user.subject) ?? []) {
    const task = { screen: name, title: `Bundle ${lastId(name)}` }
    if (versions?.some(({ state }) => state === 'waiting'))
      tasks.push({ ...task, detail: 'A version is ready', verb: 'Download' })
    else if (renewalDue) tasks.push({ ...task, detail: 'Its renewal is due', verb: 'Renew' })
  }
  return {
    // After a change of tenant, a list keeps its previous rows until it has new ones.
    tasks: tasks.filter(({ screen }) => isWithin(screen, tenant) || screen.startsWith('system/')),
    error: [pending, approved, diagnosis, bundles, joins, reviews].find(({ error }) => error)?.error,
  }
}
