import {
  Boxes,
  ClipboardCheck,
  FileBadge,
  History,
  Landmark,
  LayoutDashboard,
  type LucideIcon,
  Orbit,
  Settings,
  UserCheck,
  Users,
} from 'lucide-react'
import { api, type Operation } from '@/api'
import { hasRole, useHolds } from '@/session/permissions'
import { useUser } from '@/session/session'
import { useTenants } from '@/session/tenants'

export interface Tab {
  label: string
  /** Below the current tenant, unless it starts with a slash. */
  path: string
  /** The tab is shown only to users who hold the permission of such an operation somewhere. */
  needs?: Operation | Operation[]
  /** A role that sees the tab even while it has nothing to list. */
  alsoFor?: string
  /** Further screens that belong to the tab, besides those below its path. */
  covers?: RegExp
}

const entries: { label: string; icon: LucideIcon; tabs: Tab[] }[] = [
  {
    label: 'Overview',
    icon: LayoutDashboard,
    tabs: [
      { label: 'Overview', path: '', needs: api.getDiagnosis },
      { label: 'Service levels', path: 'serviceLevels', needs: api.getServiceLevels },
      { label: 'Forecasts', path: 'forecasts', needs: api.getRenewalForecast },
      { label: 'Setup', path: 'setup', needs: api.grantTenantRole },
    ],
  },
  { label: 'Clusters', icon: Orbit, tabs: [{ label: 'Clusters', path: 'clusters', needs: api.listClusters }] },
  {
    label: 'Applications',
    icon: Boxes,
    tabs: [
      { label: 'Applications', path: 'applications', needs: api.listApplications, alsoFor: 'developer' },
      { label: 'Bundles', path: 'bundles', needs: api.listBundles },
      {
        label: 'Database access',
        path: 'databases',
        needs: api.listAccessRequests,
        covers: /\/clusters\/[^/]+\/(database|access)/,
      },
    ],
  },
  {
    label: 'Certificates',
    icon: FileBadge,
    tabs: [
      {
        label: 'Certificates',
        path: 'certificates',
        needs: [api.listCertificates, api.listInventory],
        covers: /^\/tenants\/[^/]+\/inventory\//,
      },
      { label: 'What expires', path: '/system/expiries' },
      { label: 'Scans', path: 'scans', needs: api.listScans },
    ],
  },
  {
    label: 'Authorities',
    icon: Landmark,
    tabs: [
      { label: 'Authorities', path: 'authorities', needs: api.listAuthorities },
      {
        label: 'Templates and policies',
        path: 'rules',
        needs: api.listPolicies,
        covers: /^\/tenants\/[^/]+\/(templates|policies)\//,
      },
      { label: 'ACME', path: 'acmeDirectories', needs: api.listAcmeDirectories },
    ],
  },
  {
    label: 'Compliance',
    icon: ClipboardCheck,
    tabs: [
      { label: 'Findings', path: 'findings', needs: api.listFindings },
      { label: 'Controls', path: 'assessment', needs: api.getAssessment },
      { label: 'Posture', path: 'dailyFigures', needs: api.listDailyFigures },
      { label: 'Reports', path: 'reports', needs: api.listReports },
    ],
  },
  { label: 'Approvals', icon: UserCheck, tabs: [{ label: 'Approvals', path: 'approvals', needs: api.listApprovals }] },
  {
    label: 'People',
    icon: Users,
    tabs: [
      { label: 'Users and groups', path: '/system/users', needs: api.listUsers },
      { label: 'Roles', path: 'roles', needs: api.listTenantRoleBindings },
      { label: 'Trust rules', path: 'trustRules', needs: api.listTrustRules },
    ],
  },
  {
    label: 'Audit log',
    icon: History,
    tabs: [{ label: 'Audit log', path: 'auditEntries', needs: api.listTenantAuditEntries }],
  },
  {
    label: 'System',
    icon: Settings,
    tabs: [
      { label: 'Notifications', path: 'channels', needs: api.listTenantChannels },
      { label: 'Jobs', path: 'jobs', needs: api.listJobs },
      { label: 'Backups', path: '/system/backups', needs: api.listBackups },
      { label: 'Tenants', path: '/tenants', needs: api.listTenants, covers: /^\/tenants\/[^/]+\/residency/ },
    ],
  },
]

export function addressOf(path: string, tenant: string): string {
  return path.startsWith('/') ? path : `/tenants/${tenant}${path && `/${path}`}`
}

/** The menu's entries with the tabs that the user may open. An entry leads to its first tab. */
export function useEntries() {
  const user = useUser()
  const { current } = useTenants()
  const holds = useHolds(`tenants/${current}`)
  const shown = entries.flatMap((entry) => {
    const tabs = entry.tabs
      .filter(
        ({ needs, alsoFor }) =>
          (needs ? [needs].flat().some(holds) : hasRole(user)) || user.bindings?.some(({ role }) => role === alsoFor),
      )
      .map((tab) => ({ ...tab, entry: entry.label, to: addressOf(tab.path, current) }))
    return tabs[0] ? [{ ...entry, tabs, to: tabs[0].to }] : []
  })
  const tabs = shown.flatMap((entry) => entry.tabs).sort((a, b) => b.to.length - a.to.length)
  const tabOf = (address: string) =>
    tabs.find(({ covers }) => covers?.test(address)) ?? tabs.find(({ to }) => `${address}/`.startsWith(`${to}/`))
  return { entries: shown, tabOf }
}
