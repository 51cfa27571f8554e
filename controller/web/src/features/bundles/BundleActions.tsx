import { Stack, Text } from '@mantine/core'
import { Download, Link, RefreshCw } from 'lucide-react'
import { api } from '@/api'
import { can, useCan } from '@/session/permissions'
import { useUser } from '@/session/session'
import { lastId } from '@/text/names'
import { Action, optionalReasonField } from '@/ui/Action'
import { BulkAction } from '@/ui/BulkAction'
import { CodeBlock } from '@/ui/CodeBlock'
import { saveFile } from '@/ui/download'
import { NameLink } from '@/ui/NameLink'
import { Notice } from '@/ui/Notice'
import { Time } from '@/ui/Time'
import type { Bundle } from './bundle'

/**
 * Whether the user holds a permission on a bundle. These routes name none, because the holder of a temporary bundle
 * needs none.
 */
function useRights(bundle: Bundle, permission: string) {
  const operation = { ...api.getBundle, permission }
  const byApplication = useCan(operation, bundle.name, bundle.application)
  const byCluster = useCan(operation, bundle.name, bundle.cluster)
  const holder = useUser().subject === bundle.owner && !bundle.application
  return { permitted: byApplication || byCluster, holder }
}

export function DownloadBundle({ bundle }: { bundle: Bundle }) {
  const { permitted, holder } = useRights(bundle, 'bundle:download')
  const waiting = bundle.versions?.some(({ number, state }) => number === bundle.version && state === 'waiting')
  const hidden = !waiting || !(bundle.application ? permitted : holder)
  const id = lastId(bundle.name)
  return (
    <>
      <Action
        operation={api.linkBundle}
        name={bundle.name}
        label="Make a link"
        icon={Link}
        hidden={hidden}
        description="Anyone who has the link can download the bundle, once and without a login."
        fields={[{ key: 'lifetime', label: 'Lifetime of the link', initial: '1h', required: true }]}
        body={({ lifetime }) => ({ lifetime })}
        command={({ lifetime }) => ['bundle', 'link', id, ['--ttl', lifetime]]}
        showResult={({ path, expireTime }) => (
          <Stack gap="xs">
            <CodeBlock label="link" code={`${location.origin}${path}`} />
            <Text>
              It expires <Time value={expireTime} />, and is not shown again.
            </Text>
          </Stack>
        )}
      />
      <Action
        operation={api.downloadBundle}
        name={bundle.name}
        label="Download"
        icon={Download}
        primary
        hidden={hidden}
        title={`Download ${id}`}
        body={() => ({ version: bundle.version })}
        command={() => ['bundle', 'download', id]}
        onDone={({ fileName, archive = '' }) =>
          saveFile(
            fileName,
            Uint8Array.from(atob(archive), (byte) => byte.charCodeAt(0)),
          )
        }
      />
    </>
  )
}

/** What a change of the cluster's CA asks of the bundle's owner. */
export function NextForOwner({ bundle: { name, next, renewalDue } }: { bundle: Bundle }) {
  if (!next) return null
  const title = (
    <>
      {renewalDue ? 'Renew' : 'Use the new file of'} <NameLink name={name} />
    </>
  )
  return (
    <Notice tone="warn" title={title}>
      <Text>{next}</Text>
    </Notice>
  )
}

const overlapField = {
  key: 'overlap',
  label: 'Overlap',
  description: 'How long older versions work after the new one is downloaded',
  initial: '7d',
  required: true,
}

const isRenewable = ({ application, state }: Bundle) => !!application && state !== 'revoked' && state !== 'ending'

export function RenewAll({ bundles }: { bundles: Bundle[] }) {
  const user = useUser()
  const targets = bundles.filter(isRenewable).map(({ name, application, cluster }) => ({
    name,
    title: lastId(name),
    guard: can(user, api.renewBundle, name, cluster) ? cluster : application,
  }))
  return (
    <BulkAction
      operation={api.renewBundle}
      label="Renew all"
      noun="bundle"
      targets={targets}
      fields={[overlapField, optionalReasonField]}
      body={({ overlap }) => ({ overlap })}
    />
  )
}

export function RenewBundle({ bundle }: { bundle: Bundle }) {
  const { permitted } = useRights(bundle, 'bundle:renew')
  const id = lastId(bundle.name)
  return (
    <Action
      operation={{ ...api.renewBundle, permission: undefined }}
      name={bundle.name}
      label="Renew"
      icon={RefreshCw}
      primary={bundle.renewalDue}
      hidden={!permitted || !isRenewable(bundle)}
      title={`Renew ${id}`}
      fields={[overlapField, optionalReasonField]}
      body={({ overlap }) => ({ overlap })}
      command={({ overlap, reason }) => ['bundle', 'renew', id, ['--overlap', overlap], ['--reason', reason]]}
    />
  )
}

/** The way to end a leaked file without an outage. */
export function ReplaceLeaked({ bundle }: { bundle: Bundle }) {
  const { permitted } = useRights(bundle, 'bundle:renew')
  const id = lastId(bundle.name)
  const description = 'How long the leaked file still works, from now'
  return (
    <Action
      operation={{ ...api.renewBundle, permission: undefined }}
      name={bundle.name}
      label="Report a leak"
      confirmLabel="Replace the file"
      danger
      hidden={!permitted || !isRenewable(bundle) || bundle.state !== 'active'}
      title={`Replace the leaked file of ${id}`}
      description="Then download the new file, deploy it, and revoke the old version. To end all access at once, use Revoke."
      fields={[{ ...overlapField, description, initial: '1h' }, optionalReasonField]}
      body={({ overlap }) => ({ overlap, leaked: true })}
      command={({ overlap, reason }) => [
        'bundle',
        'renew',
        id,
        '--leaked',
        ['--overlap', overlap],
        ['--reason', reason],
      ]}
    />
  )
}

/** Revokes one version, or else the whole bundle. */
export function RevokeBundle({ bundle, version }: { bundle: Bundle; version?: number }) {
  const { permitted, holder } = useRights(bundle, 'bundle:revoke')
  const live = bundle.versions?.filter(({ state }) => ['creating', 'waiting', 'active'].includes(state)) ?? []
  const applies = version ? live.length > 1 && live.some(({ number }) => number === version) : live.length > 0
  const id = lastId(bundle.name)
  return (
    <Action
      operation={api.revokeBundle}
      name={bundle.name}
      label={version ? `Revoke version ${version}` : 'Revoke'}
      confirmLabel="Revoke"
      danger
      small={!!version}
      hidden={!applies || !(permitted || holder)}
      title={version ? `Revoke version ${version} of ${id}` : `Revoke ${id}`}
      fields={[optionalReasonField]}
      body={() => ({ version })}
      command={({ reason }) => ['bundle', 'revoke', id, ['--version', version], ['--reason', reason]]}
    />
  )
}
