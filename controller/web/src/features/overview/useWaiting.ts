import { api, type Operation, useList } from '@/api'
import { useRestored } from '@/api/restored'
import { type Approval, titleOf } from '@/features/approvals/describe'
import { can, useHolds } from '@/session/permissions'
import { useUser } from '@/session/session'
import { useTenants } from '@/session/tenants'
import { count } from '@/text/format'
import { actorName, ancestor, lastId, shortName } from '@/text/names'

export interface Task {
  /** The resource whose screen has the button. Its menu entry gets the badge. */
  screen: string
  title: string
  detail: string
  verb: string
  since?: string
}

const isStopped = (state: string) => state === 'paused' || state === 'halted'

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
  const rotations = useList(api.listRotations, `${tenant}/trustDomains/-`, {
    ...ifHeld(api.listRotations, api.resumeRotation),
    follows: [`${tenant}/clusters/-/rollouts`], // a rotation halts with its rollout
  })
  const migrations = useList(
    api.listMigrations,
    `${tenant}/clusters/-`,
    ifHeld(api.listMigrations, api.resumeMigration),
  )
  const bundles = useList(api.listBundles, tenant, ifHeld(api.listBundles))

  const rollouts = useList(api.listRollouts, `${tenant}/clusters/-`, ifHeld(api.listRollouts, api.resumeRollout))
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
  for (const { name, state } of rollouts.data ?? []) {
    const screen = ancestor(name, 'clusters')
    if (
      isStopped(state) &&
      can(user, api.resumeRollout, name) &&
      !rotations.data?.some(({ cluster }) => cluster === screen)
    )
      tasks.push({ screen, title: `Rollout of ${lastId(screen)}`, detail: `It is ${state}`, verb: 'Continue' })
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
  for (const { name, cluster, state, phase } of rotations.data ?? []) {
    const task = { screen: cluster, title: `Rotation of ${lastId(cluster)}`, verb: 'Continue' }
    if (isStopped(state) && can(user, api.resumeRotation, name)) tasks.push({ ...task, detail: `It is ${state}` })
    else if (phase === 'reissued' && can(user, api.retireRotation, name))
      tasks.push({ ...task, detail: 'It waits for you to retire the old CA' })
  }
  for (const { name, cluster, state, awaits, creator } of migrations.data ?? []) {
    if (awaits?.some(({ code }) => code === 'passwords-needed') && [user.actor, user.subject].includes(creator))
      tasks.push({
        screen: cluster,
        title: `Securing ${lastId(cluster)}`,
        detail: 'It waits for the passwords',
        verb: 'Continue',
      })
    if (isStopped(state) && can(user, api.resumeMigration, name))
      tasks.push({
        screen: cluster,
        title: `Migration of ${lastId(cluster)}`,
        detail: `It is ${state}`,
        verb: 'Continue',
      })
  }
  for (const { name, versions, renewalDue } of bundles.data?.filter(({ owner }) => owner === user.subject) ?? []) {
    const task = { screen: name, title: `Bundle ${lastId(name)}` }
    if (versions?.some(({ state }) => state === 'waiting'))
      tasks.push({ ...task, detail: 'A version is ready', verb: 'Download' })
    else if (renewalDue) tasks.push({ ...task, detail: 'Its renewal is due', verb: 'Renew' })
  }
  return {
    // After a change of tenant, a list keeps its previous rows until it has new ones.
    tasks: tasks.filter(({ screen }) => screen.startsWith(`${tenant}/`) || screen.startsWith('system/')),
    error: [pending, approved, rotations, migrations, bundles, rollouts, joins, reviews].find(({ error }) => error)
      ?.error,
  }
}
