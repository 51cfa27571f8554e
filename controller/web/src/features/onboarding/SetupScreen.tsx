import { Group, Text, Title } from '@mantine/core'
import { CircleCheck, CircleDashed } from 'lucide-react'
import type { ReactNode } from 'react'
import type { List, Operation, OperationId } from '@/api'
import { api, useList, useRead } from '@/api'
import { useTenant } from '@/app/location'
import { CreateAuthority } from '@/features/authorities/CreateAuthority'
import { BackUp } from '@/features/backups/BackUp'
import { EditSettings } from '@/features/backups/Settings'
import { AllowRange } from '@/features/discovery/Ranges'
import { CreateChannel } from '@/features/notifications/EditChannel'
import { Invite } from '@/features/people/Invite'
import { useCan } from '@/session/permissions'
import { useUser } from '@/session/session'
import { capitalize, count, isSet, someOf } from '@/text/format'
import { actorName, isWithin, lastId } from '@/text/names'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { CreateCluster } from './CreateCluster'
import { Lacks } from './Lacks'
import classes from './Setup.module.css'

interface Item {
  title: string
  screen: string
  why: string
  /** What completes the step. It is undefined if the user may not list it. */
  source?: Pick<List<unknown>, 'data' | 'error'>
  found?: string[]
  /** What exists, but does not complete the step yet. */
  begun?: string | false
  action: ReactNode
}

function useAll<Id extends OperationId>(operation: Operation<Id>, parent: string) {
  const enabled = useCan(operation, parent)
  const list = useList(operation, parent, { whole: true, enabled })
  return enabled ? list : undefined
}

const idOf = ({ name }: { name: string }) => lastId(name)

function useChecklist(tenant: string): Item[] {
  const { subject } = useUser()
  const authorities = useAll(api.listAuthorities, tenant)
  const systemWide = useCan(api.createSystemChannel, '')
  const bindings = useAll<'listSystemRoleBindings' | 'listTenantRoleBindings'>(
    systemWide ? api.listSystemRoleBindings : api.listTenantRoleBindings,
    systemWide ? '' : tenant,
  )
  const channels = useAll<'listSystemChannels' | 'listTenantChannels'>(
    systemWide ? api.listSystemChannels : api.listTenantChannels,
    systemWide ? '' : tenant,
  )
  const backups = useAll(api.listBackups, '')
  const system = useRead(api.getSystem, '', { enabled: !!backups })
  const backupProblem = system.data?.conditions?.find(({ type }) => /^(no-backup|backup-)/.test(type))
  const settings = useRead(api.getBackupSettings, '', { enabled: useCan(api.getBackupSettings, '') }).data
  const unconfigured = settings && !settings.enabled
  const ranges = useAll(api.listScanRanges, tenant)
  const clusters = useAll(api.listClusters, tenant)
  const verified = backups?.data?.filter(
    ({ state, problem, verifyTime }) => state === 'ready' && !problem && isSet(verifyTime),
  )
  const items: Item[] = [
    {
      title: 'An authority',
      screen: `${tenant}/authorities`,
      why: 'It signs the certificates of nodes and applications. You can also import your own CA.',
      source: authorities,
      found: authorities?.data
        ?.filter(({ issuers }) => issuers?.some(({ kind, state }) => kind === 'issuing' && state === 'active'))
        .map(idOf),
      begun: !!authorities?.data?.length && 'No issuing CA yet',
      action: <CreateAuthority tenant={tenant} small />,
    },
    {
      title: 'People',
      screen: `${tenant}/roles`,
      why: 'Give each colleague a login and a role. Approvals need a second person.',
      source: bindings,
      found: bindings?.data
        ?.filter(({ scope }) => scope === 'system' || isWithin(scope, tenant))
        .map((binding) => binding.subject)
        .filter((other) => other !== subject && /^(user|group):/.test(other))
        .map(actorName),
      action: <Invite small />,
    },
    {
      title: 'A channel',
      screen: `${tenant}/channels`,
      why: 'CSM warns you by email, chat or pager before anything expires. Send it a test message.',
      source: channels,
      found: channels?.data?.filter(({ state }) => state === 'ok').map(idOf),
      begun: !!channels?.data?.length && 'Not delivering',
      action: <CreateChannel tenant={systemWide ? '' : tenant} />,
    },
    {
      title: 'Backups',
      screen: 'system/backups',
      why:
        (!unconfigured && capitalize(backupProblem?.message ?? '')) ||
        'They bring back the CAs if all controllers are lost.',
      source: backups && { data: system.data && backups.data, error: backups.error ?? system.error },
      found: verified?.length && system.data && !backupProblem ? [count(verified.length, 'verified backup')] : [],
      begun: !!backups?.data?.length && 'No recent verified backup',
      action: unconfigured ? <EditSettings settings={settings} /> : <BackUp small />,
    },
    {
      title: 'Scan ranges',
      screen: `${tenant}/scans`,
      why: 'Optional: the networks in which CSM may look for other certificates.',
      source: ranges,
      found: ranges?.data?.map(({ range }) => range),
      action: <AllowRange tenant={tenant} />,
    },
    {
      title: 'A cluster',
      screen: `${tenant}/clusters`,
      why: 'Paste one command on each Cassandra node, then adopt or secure the cluster.',
      source: clusters,
      found: clusters?.data?.filter(({ connected, pushed }) => connected || pushed).map(idOf),
      begun: !!clusters?.data?.length && 'No agent is connected',
      action: <CreateCluster tenant={tenant} small />,
    },
  ]
  return items.filter(({ source }) => source)
}

const isDone = ({ source, found }: Item) => !source?.error && !!found?.length

/** The checklist stores nothing. A step is done while the thing exists. */
export default function SetupScreen() {
  const tenant = useTenant()
  const items = useChecklist(tenant)
  return (
    <Page title="Setup" description={`${items.filter(isDone).length} of ${items.length} steps are done.`}>
      <Section>
        <ol
          className={classes.checklist}
          aria-label="Checklist"
          aria-busy={items.some(({ source }) => !source?.data && !source?.error)}
        >
          {items.map((item) => {
            const { title, screen, why, source, found, begun, action } = item
            const Icon = isDone(item) ? CircleCheck : CircleDashed
            return (
              <li key={title} data-tone={isDone(item) ? 'ok' : 'idle'}>
                <Icon size={24} role="img" aria-label={isDone(item) ? 'Done' : 'To do'} />
                <div>
                  <Group gap="xs">
                    <Title order={2}>
                      <NameLink name={screen}>{title}</NameLink>
                    </Title>
                    {isDone(item) ? (
                      <Note>{someOf([...new Set(found)])}</Note>
                    ) : source?.error ? (
                      <Status tone="idle">Unknown</Status>
                    ) : (
                      begun && <Status tone="warn">{begun}</Status>
                    )}
                  </Group>
                  <Text c="dimmed">
                    <Prose text={why} />
                  </Text>
                </div>
                <span>{action}</span>
              </li>
            )
          })}
        </ol>
      </Section>
      <Lacks tenant={tenant} />
    </Page>
  )
}
