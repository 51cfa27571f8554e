import type { Operation, OperationId, Schemas } from '@/api'
import { api } from '@/api'
import { ancestor, lastId } from '@/text/names'

/** The part of a remedy's command that says what to do in the API. */
export type Command = Pick<Schemas['RemedyCommand'], 'operation' | 'resource'>

export interface Remedy {
  label: string
  /** Decides who gets the button. If the screen has an Action for it, that opens. */
  operation: Operation
  /** What the operation acts on, or '' for the system. */
  name: string
  screen: string
}

/** Returns the screen for an operation's resource. The tenant is the resource's, or else the current one. */
type Screen = (name: string, tenant: string) => string
type Button = [operation: Operation, label: string, screen?: Screen]

const database: Screen = (cluster) => `${cluster}/database`
const backups: Screen = () => 'system/backups'
const clusterOfDomain: Screen = (name, tenant) => `${tenant}/clusters/${lastId(ancestor(name, 'trustDomains'))}`

function listOf(collection: string): Screen {
  return (_, tenant) => `${tenant}/${collection}`
}

// The controller's platform/health/actions.go lists the operations. The default screen is that of the resource.
const buttons: Partial<Record<OperationId, Button>> = {
  acceptPort: [api.acceptPort, 'Accept the port'],
  allowScanRange: [api.allowScanRange, 'Allow a range', listOf('scans')],
  applyDatabase: [api.applyDatabase, 'Apply the roles', database],
  createAuthority: [api.createAuthority, 'Create an authority', listOf('authorities')],
  createBackup: [api.createBackup, 'Back up now', backups],
  createDatabaseRole: [api.createDatabaseRole, 'Grant access', database],
  createIssuer: [api.createIssuer, 'Add an issuing CA'],
  createJoinToken: [api.createJoinToken, 'Add nodes'],
  dismissReopenings: [api.dismissReopenings, 'Dismiss the notice'],
  getAuthority: [api.getAuthority, 'Open the authority'],
  getBundle: [api.getBundle, 'Open the bundle'],
  getCluster: [api.getCluster, 'Open the cluster'],
  getDatabase: [api.getDatabase, 'Open the database', database],
  getNode: [api.getNode, 'Open the node'],
  keepProtections: [api.keepProtections, 'Keep the protections'],
  listApprovals: [api.listApprovals, 'Open the approvals', listOf('approvals')],
  listBackups: [api.listBackups, 'Open the backups', backups],
  listCertificates: [api.listCertificates, 'Open the certificates', listOf('certificates')],
  listFindings: [api.listFindings, 'Open the findings', listOf('findings')],
  listOrders: [api.listOrders, 'Open the authorities', listOf('authorities')],
  listScans: [api.listScans, 'Open the scans', listOf('scans')],
  listSystemChannels: [api.listSystemChannels, 'Open the notifications', listOf('channels')],
  listTenantChannels: [api.listTenantChannels, 'Open the notifications', listOf('channels')],
  observeDatabaseUsage: [api.observeDatabaseUsage, 'Observe the roles', database],
  onboardCluster: [api.onboardCluster, 'Adopt the cluster'],
  proveProtections: [api.proveProtections, 'Test now'],
  rejoinNode: [api.rejoinNode, 'Join it again'],
  removeNode: [api.removeNode, 'Remove the node'],
  renewNode: [api.renewNode, 'Renew the node'],
  repairProtections: [api.repairProtections, 'Repair the files'],
  resumeNode: [api.resumeNode, 'Resume the node'],
  retireRotation: [api.retireRotation, 'Retire the old CA', clusterOfDomain],
  runPush: [api.runPush, 'Push now', (cluster) => `${cluster}/pushTargets`],
  secureMigration: [api.secureMigration, 'Secure the cluster'],
  setNodeNames: [api.setNodeNames, 'Edit its names'],
  setUpDatabase: [api.setUpDatabase, 'Connect the database', database],
  startRollout: [api.startRollout, 'Plan a rollout'],
  startRotation: [api.startRotation, 'Rotate the CA', clusterOfDomain],
  unfreezeCluster: [api.unfreezeCluster, 'Unfreeze the cluster'],
  unfreezeNode: [api.unfreezeNode, 'Unfreeze the node'],
  unfreezeSystem: [api.unfreezeSystem, 'Unfreeze the system', () => 'tenants'],
  unfreezeTenant: [api.unfreezeTenant, 'Unfreeze the tenant', listOf('clusters')],
  updateBackupSettings: [api.updateBackupSettings, 'Set up backups', backups],
  updateNotificationSettings: [api.updateNotificationSettings, 'Allow a destination', listOf('channels')],
}

/** The button for a command, if the controller has named an operation that the interface offers. */
export function remedyOf(command: Command | undefined, currentTenant: string): Remedy | undefined {
  const button = buttons[command?.operation as OperationId]
  if (!button || !command?.resource) return undefined
  const [operation, label, screenOf] = button
  const name = command.resource === 'system' ? '' : command.resource

  // The cluster's screen has one dialog for the names of all nodes.
  if (operation === api.setNodeNames && lastId(name) === '-') {
    const cluster = ancestor(name, 'clusters')
    return { label: 'Review the names', operation, name: cluster, screen: cluster }
  }
  return { label, operation, name, screen: screenOf?.(name, ancestor(name, 'tenants') || currentTenant) ?? name }
}
