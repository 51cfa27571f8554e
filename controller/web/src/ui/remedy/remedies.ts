import type { Operation, Schemas } from '@/api'
import { api } from '@/api'
import { ancestor, lastId } from '@/text/names'

export interface Remedy {
  label: string
  /** Decides who gets the button. If the screen has an Action for it, that opens. */
  operation: Operation
  /** What the operation acts on. */
  name: string
  screen: string
}

type Scope = 'system' | 'tenant' | 'cluster' | 'domain' | 'node' | 'authority' | 'bundle'

// The first match wins. A node that is not adopted cannot be renewed, so adoption comes first.
const rules: [command: string, label: string, operation: Operation, scope: Scope, screen?: string][] = [
  ['cluster (adopt|onboard)', 'Adopt the cluster', api.onboardCluster, 'cluster'],
  ['cluster keep-names', 'Review the names', api.setNodeNames, 'cluster'],
  ['cluster secure', 'Secure the cluster', api.secureMigration, 'cluster'],
  ['protection repair', 'Repair the files', api.repairProtections, 'cluster'],
  ['protection keep', 'Keep the protections', api.keepProtections, 'cluster'],
  ['protection accept', 'Accept the port', api.acceptPort, 'cluster'],
  ['protection prove', 'Test now', api.proveProtections, 'cluster'],
  ['protection dismiss', 'Dismiss the notice', api.dismissReopenings, 'cluster'],
  ['cluster join-command', 'Add nodes', api.createJoinToken, 'cluster'],
  ['cluster unfreeze', 'Unfreeze the cluster', api.unfreezeCluster, 'cluster'],
  ['tenant unfreeze', 'Unfreeze the tenant', api.unfreezeTenant, 'tenant', 'clusters'],
  ['system unfreeze', 'Unfreeze the system', api.unfreezeSystem, 'system', 'tenants'],
  ['node renew', 'Renew the node', api.renewNode, 'node'],
  ['node rejoin', 'Join it again', api.rejoinNode, 'node'],
  ['node remove', 'Remove the node', api.removeNode, 'node'],
  ['node replace', 'Replace the host', api.replaceNode, 'node'],
  ['node resume', 'Resume the node', api.resumeNode, 'node'],
  ['node set-names', 'Edit its names', api.setNodeNames, 'node'],
  ['node unfreeze', 'Unfreeze the node', api.unfreezeNode, 'node'],
  ['(node approve|node join-request|request)', 'Review the host', api.getCluster, 'cluster'],
  ['rollout (plan|start)', 'Plan a rollout', api.startRollout, 'cluster'],
  ['rotation (plan|start)', 'Rotate the CA', api.startRotation, 'domain'],
  ['approval', 'Open the approvals', api.listApprovals, 'tenant', 'approvals'],
  ['rotation retire', 'Retire the old CA', api.retireRotation, 'domain'],
  ['migration (plan|start)', 'Plan a migration', api.startMigration, 'cluster'],
  ['(node )?push run', 'Push now', api.runPush, 'cluster', 'pushTargets'],
  ['db connect', 'Connect the database', api.setUpDatabase, 'cluster', 'database'],
  ['db observe', 'Observe the roles', api.observeDatabaseUsage, 'cluster', 'database'],
  ['db (plan|apply)', 'Apply the roles', api.applyDatabase, 'cluster', 'database'],
  ['db', 'Open the database', api.getDatabase, 'cluster', 'database'],
  ['ca create-issuer', 'Add an issuing CA', api.createIssuer, 'authority'],
  ['ca (orders|answer)', 'Open the authorities', api.listAuthorities, 'tenant', 'authorities'],
  ['ca renew', 'Open the authority', api.getAuthority, 'authority'],
  ['ca create', 'Create an authority', api.createAuthority, 'tenant', 'authorities'],
  ['certificate revoke', 'Open the certificates', api.listCertificates, 'tenant', 'certificates'],
  ['bundle', 'Open the bundle', api.getBundle, 'bundle'],
  ['backup settings', 'Set up backups', api.updateBackupSettings, 'system', 'system/backups'],
  ['backup create', 'Back up now', api.createBackup, 'system', 'system/backups'],
  ['backup', 'Open the backups', api.listBackups, 'system', 'system/backups'],
  ['inventory expiries', 'See what expires', api.whoami, 'system', 'system/expiries'],
  ['notify', 'Open the notifications', api.listTenantChannels, 'tenant', 'channels'],
  ['job', 'Open the jobs', api.listJobs, 'tenant', 'jobs'],
  ['(inventory )?scan', 'Open the scans', api.listScans, 'tenant', 'scans'],
  ['(finding|compliance)', 'Open the findings', api.listFindings, 'tenant', 'findings'],
  ['inventory(?! forecast)', 'Open the inventory', api.listInventory, 'tenant', 'certificates'],
  ['(why|node)', 'Open the node', api.getNode, 'node'],
  ['(rollout|rotation|migration|cluster|node|gateway)', 'Open the cluster', api.getCluster, 'cluster'],
]

/** A condition has its command as a value. Other advice, such as that of compliance, is a text that may contain one. */
export type Advice = Schemas['RemedyCommand'] | string

const resourceId = /^[a-z0-9](?:[a-z0-9._-]*[a-z0-9])?$/

/** The word after the verb. A condition of a cluster names its bundle only there. */
function bundleIn([, verb, id = '']: string[], scope: Scope) {
  return scope === 'bundle' && verb === 'revoke' && resourceId.test(id) ? id : undefined
}

/** The resource that a command's arguments name. It reads whole words, so it never takes a part of an ID for another ID. */
function targetOf(args: string, scope: Scope): { tenant?: string; cluster?: string; node?: string; bundle?: string } {
  const words = args.split(' ').map((word) => word.replace(/[.,:)]+$/, ''))
  const flag = (name: string) => words.find((word, i) => words[i - 1] === name && resourceId.test(word))
  const firstFlag = words.findIndex((word) => word.startsWith('-'))
  // A verb may come before the name.
  const path = words.slice(1, firstFlag < 0 ? 3 : Math.min(firstFlag, 3)).find((word) => word.includes('/')) ?? ''
  const parts = path.split('/')
  const named = { tenant: flag('-T'), cluster: flag('-c'), bundle: bundleIn(words, scope) }
  if (!parts.every((part) => resourceId.test(part))) return named
  if (parts[0] === 'tenants' && parts.length > 2) {
    const id = (collection: string) => lastId(ancestor(path, collection)) || undefined
    return { tenant: id('tenants'), cluster: id('clusters') ?? id('trustDomains') ?? named.cluster, node: id('nodes') }
  }
  if (parts.length !== 2) return named
  return { ...named, cluster: parts[0], node: scope === 'node' ? parts[1] : undefined }
}

/** The button for a csm command. What the command names comes before the problem's resource. */
export function remedyOf(advice: Advice, resource: string, currentTenant: string): Remedy | undefined {
  const given: Schemas['RemedyCommand'] = typeof advice === 'string' ? { line: advice } : advice
  for (const [command, label, operation, scope, below] of rules) {
    const args = new RegExp(`\\bcsm ${command}(?![\\w-])(?<args>[^\`#;\\n]*)`).exec(given.line)?.groups?.args
    if (args === undefined) continue
    const target = targetOf(args, scope)
    const tenantId = target.tenant ?? given.tenant
    const tenant = tenantId ? `tenants/${tenantId}` : ancestor(resource, 'tenants') || currentTenant
    const clusterId =
      target.cluster ?? given.cluster ?? lastId(ancestor(resource, 'clusters') || ancestor(resource, 'trustDomains'))
    const cluster = clusterId && `${tenant}/clusters/${clusterId}`
    const name = {
      system: '',
      tenant,
      cluster,
      bundle: ancestor(resource, 'bundles') || (target.bundle ? `${tenant}/bundles/${target.bundle}` : ''),
      domain: clusterId && `${tenant}/trustDomains/${clusterId}`,
      node: target.node ? `${cluster}/nodes/${target.node}` : ancestor(resource, 'nodes'),
      authority: resource.startsWith('tenants/') ? ancestor(resource, 'authorities') : '',
    }[scope]
    if (name || scope === 'system')
      return { label, operation, name, screen: [scope === 'domain' ? cluster : name, below].filter(Boolean).join('/') }
  }
}
