import { api, useRead } from '@/api'
import { useScreenName } from '@/app/location'
import { DownloadBundle } from '@/features/bundles/BundleActions'
import { actorName, ancestor, lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Notice } from '@/ui/Notice'
import { Page, Section } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { useCluster } from './cluster'
import { isGranted, Proofs, RoleStatus } from './Progress'

export default function RequestScreen() {
  const name = useScreenName()
  const cluster = useCluster()
  const query = useRead(api.getAccessRequest, name, {
    follows: [`${cluster.name}/databaseRoles`, `${ancestor(cluster.name, 'tenants')}/bundles`],
  })
  const bundle = useRead(api.getBundle, query.data?.bundle, { enabled: !!query.data?.bundle }).data
  return (
    <Page
      title={query.data ? `${query.data.role} for ${actorName(query.data.requester)}` : 'Temporary access'}
      parent={{ label: `Temporary access to ${cluster.id}`, name: `${cluster.name}/accessRequests` }}
      status={query.data && <RoleStatus of={query.data} />}
      actions={
        <>
          <Action
            operation={api.revokeAccessRequest}
            name={name}
            label="End now"
            danger
            hidden={query.data?.state !== 'active'}
            command={() => cluster.command('access', 'revoke', lastId(name))}
          />
          {bundle && <DownloadBundle bundle={bundle} />}
        </>
      }
    >
      <Loaded query={query}>
        {(request) => (
          <>
            {request.problem && <Notice tone="warn" title={request.problem} />}
            <Section>
              <Facts
                facts={{
                  Requester: <Actor actor={request.requester} />,
                  Role: request.role,
                  Reason: request.reason,
                  Bundle: <NameLink name={request.bundle} />,
                  Approval: <NameLink name={request.approval} />,
                  'Login role': request.loginRole,
                  Granted: <Time value={request.createTime} exact />,
                  Expires: isGranted(request) && request.expireTime && <Time value={request.expireTime} exact />,
                  'Last use': request.lastUseTime ? <Time value={request.lastUseTime} /> : 'Not seen',
                  'Why it ends': request.endReason,
                }}
              />
            </Section>
            <Proofs of={request} />
          </>
        )}
      </Loaded>
    </Page>
  )
}
