import { Button, Stack, Text } from '@mantine/core'
import { Boxes, Orbit } from 'lucide-react'
import { type ReactNode, useState } from 'react'
import { api, type Operation, type Schemas, useList, useRead } from '@/api'
import { useFilters, useTenant } from '@/app/location'
import { useCan, useHolds } from '@/session/permissions'
import { count } from '@/text/format'
import { lastId } from '@/text/names'
import { SearchFilter } from '@/ui/FilterBar'
import { Skeletons } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Notice } from '@/ui/Notice'
import { Note, Section } from '@/ui/Page'
import { AuthorityBox } from './AuthorityBox'
import classes from './SigningPicture.module.css'
import { type Branch, branchesOf, type Holders, narrow } from './signing'

type Authority = Schemas['Authority']

const firstClusters = 6
const firstApplications = 8

function useHolders(tenant: string) {
  const holds = useHolds(tenant)
  const all = (operation: Operation) => ({ whole: true, enabled: holds(operation) })
  const lists = {
    clusters: useList(api.listClusters, tenant, all(api.listClusters)),
    applications: useList(api.listApplications, tenant, all(api.listApplications)),
    bundles: useList(api.listBundles, tenant, all(api.listBundles)),
  }

  // Only the whole list of bundles shows that an application has none.
  const hasAllBundles = !!lists.bundles.data && !lists.bundles.hasMore
  const holders: Holders = {
    clusters: lists.clusters.data ?? [],
    applications: (hasAllBundles && lists.applications.data) || [],
    bundles: lists.bundles.data ?? [],
  }
  return {
    holders,
    loading: Object.values(lists).some(({ fetching, data }) => fetching && !data),
    incomplete: Object.entries(lists).flatMap(([kind, { data, hasMore }]) => (!data || hasMore ? [kind] : [])),
  }
}

/** From each authority to the clusters that it signs for, and from each cluster to its applications. */
export function SigningPicture({ authorities }: { authorities: Authority[] }) {
  const { holders, loading, incomplete } = useHolders(useTenant())
  const [{ q = '' }] = useFilters()
  if (loading) return <Skeletons />

  const isLarge = holders.clusters.length > firstClusters || holders.applications.length > firstApplications
  const unbound = narrow(branchesOf('', [], holders), q)
  return (
    <Section title="Which CA signs for what" description="Each cluster leads to the applications with a bundle for it.">
      <Stack gap="lg">
        {(isLarge || q) && (
          <div>
            <SearchFilter label="Find a cluster or an application" />
          </div>
        )}
        {incomplete.length > 0 && (
          <Notice tone="idle" title={`This picture may lack some ${incomplete.join(', ')}`}>
            <Text>You may not list them, they failed to load, or there are more than 5,000.</Text>
          </Notice>
        )}
        {authorities.map((authority) => (
          <AuthorityTree key={authority.name} authority={authority} holders={holders} search={q} />
        ))}
        {unbound.length > 0 && (
          <Tree label="Any authority" branches={unbound}>
            <div className={classes.authority} data-idle>
              <Text fw={600}>Any authority</Text>
              <Note>These applications are not bound to one.</Note>
            </div>
          </Tree>
        )}
      </Stack>
    </Section>
  )
}

function AuthorityTree({ authority, holders, search }: { authority: Authority; holders: Holders; search: string }) {
  const { name } = authority
  // Only a single authority's answer names the clusters that use it beside their own.
  const { data, error } = useRead(api.getAuthority, name, {
    follows: [`${useTenant()}/trustDomains`],
    enabled: useCan(api.getAuthority, name),
  })
  const branches = narrow(branchesOf(name, data?.usedBy ?? [], holders), search)
  return (
    <Tree label={lastId(name)} branches={branches}>
      <AuthorityBox authority={authority}>{error && <Note>Its further uses are unknown.</Note>}</AuthorityBox>
    </Tree>
  )
}

function Tree({ label, branches, children }: { label: string; branches: Branch[]; children: ReactNode }) {
  const [whole, setWhole] = useState(false)
  const clusters = branches.filter(({ cluster }) => cluster)
  const shown = whole ? clusters : clusters.slice(0, firstClusters)
  const hidden = clusters.length - shown.length
  return (
    <div className={classes.tree}>
      {children}
      <ul className={classes.branches} aria-label={`Signed by ${label}`}>
        {shown.map((branch) => (
          <BranchLine key={branch.cluster} branch={branch} />
        ))}
        {hidden > 0 && (
          <li>
            <Button variant="default" className={classes.more} onClick={() => setWhole(true)}>
              {count(hidden, 'more cluster')}
            </Button>
          </li>
        )}
        {branches.map((branch) => !branch.cluster && <BranchLine key="none" branch={branch} />)}
        {branches.length === 0 && (
          <li>
            <div className={classes.cluster} data-idle>
              No cluster to show
            </div>
          </li>
        )}
      </ul>
    </div>
  )
}

function BranchLine({ branch: { cluster, note, applications } }: { branch: Branch }) {
  const [whole, setWhole] = useState(false)
  const shown = whole ? applications : applications.slice(0, firstApplications)
  const hidden = applications.length - shown.length
  return (
    <li>
      <div className={classes.cluster} data-idle={!cluster || undefined}>
        {cluster && <Orbit size={16} />}
        <div>
          {cluster ? <NameLink name={cluster} /> : 'Without a bundle'}
          {note && <Note>{note}</Note>}
        </div>
      </div>
      {shown.length > 0 && (
        <ul className={classes.applications} aria-label="Applications">
          {shown.map((name) => (
            <li key={name}>
              <Boxes size={14} />
              <NameLink name={name} />
            </li>
          ))}
          {hidden > 0 && (
            <li data-more>
              <Button variant="default" size="xs" onClick={() => setWhole(true)}>
                {count(hidden, 'more application')}
              </Button>
            </li>
          )}
        </ul>
      )}
    </li>
  )
}
