import { useQueries } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { FileBadge, RefreshCw } from 'lucide-react'
import { api, type BodyOf, type Schemas, useList } from '@/api'
import { readOptions } from '@/api/queries'
import type { Certificate } from '@/features/certificates/describe'
import { useHolds } from '@/session/permissions'
import { someOf, splitList } from '@/text/format'
import { ancestor, lastId } from '@/text/names'
import { onlyRequests } from '@/text/pem'
import { Action, optionalReasonField } from '@/ui/Action'
import { announce } from '@/ui/Announcements'
import type { Values } from '@/ui/Fields'
import { namesToRequest } from './names'

const keys = {
  'P-384': 'CSM makes a P-384 key',
  'RSA-4096': 'CSM makes an RSA-4096 key',
  csr: 'I have a key and a signing request (CSR)',
}

interface Props {
  application: Schemas['Application']
  /** The certificate that the new one replaces. */
  renews?: Certificate
}

export function RequestCertificate({ application, renews }: Props) {
  const navigate = useNavigate()
  const id = lastId(application.name)
  const tenant = ancestor(application.name, 'tenants')
  const { authorities, usual, templates } = useChoices(application)
  const { hosts, ips } = namesToRequest(application, renews)

  const body = ({ authority = '', template, key, csr, dns, validity }: Values): BodyOf<'issueCertificate'> => ({
    authority,
    template,
    subject: id,
    dns: splitList(dns),
    ips,
    uris: application.uris,
    validity: validity || undefined,
    renews: renews?.name,
    ...(key === 'csr' ? { csr: onlyRequests(csr) } : { serverKey: key as 'P-384' | 'RSA-4096' }),
  })
  return (
    <Action
      operation={api.issueCertificate}
      name={tenant}
      guard={application.name}
      label={renews ? 'Renew' : 'Request a certificate'}
      confirmLabel="Request"
      icon={renews ? RefreshCw : FileBadge}
      small={!!renews}
      title={`Request a certificate for ${id}`}
      description={renews && 'The current certificate stays valid until it expires or you revoke it.'}
      fields={[
        { key: 'key', label: 'Private key', choices: keys },
        {
          key: 'csr',
          label: 'Signing request',
          type: 'code',
          placeholder: '-----BEGIN CERTIFICATE REQUEST-----',
          required: true,
          when: ({ key }) => key === 'csr',
        },
        {
          key: 'authority',
          label: 'Authority',
          choices: authorities,
          initial: renews ? lastId(ancestor(renews.issuer, 'authorities')) : usual,
          required: true,
          half: true,
        },
        {
          key: 'template',
          label: 'Template',
          choices: templates,
          initial: renews?.template ?? templates.find((id) => id === 'application'),
          required: true,
          half: true,
        },
        { key: 'dns', label: 'DNS names', type: 'list', pick: hosts, initial: hosts?.join('\n'), half: true },
        { key: 'validity', label: 'Lifetime', placeholder: "The template's, or such as 14d", half: true },
        optionalReasonField,
      ]}
      body={body}
      command={(values) => {
        const { authority, template, subject, dns, ips, uris, validity, serverKey, renews } = body(values)
        return [
          'certificate',
          'issue',
          serverKey ? ['--server-key', serverKey] : ['--csr', `${id}.csr`],
          ['--ca', authority],
          ['--template', template],
          ['--subject', subject],
          ['--dns', dns?.join(',')],
          ['--ip', ips?.join(',')],
          ['--uri', uris?.join(',')],
          ['--ttl', validity],
          ['--renews', renews && lastId(renews)],
          ['--reason', values.reason],
          ['--out', `${id}.pem`],
        ]
      }}
      onDone={({ name, warnings }) => {
        for (const warning of warnings ?? []) announce(warning, 'warn')
        return navigate({ to: `/${name}` })
      }}
    />
  )
}

/** The authorities and templates that an application may use. A user who may not list them types their names. */
function useChoices(application: Schemas['Application']) {
  const tenant = ancestor(application.name, 'tenants')
  const holds = useHolds(tenant)
  const query = { pageSize: 1000 }
  const authorities = useList(api.listAuthorities, tenant, { query, enabled: holds(api.listAuthorities) }).data
  const templates = useList(api.listTemplates, tenant, { query, enabled: holds(api.listTemplates) }).data
  const others = templates?.map(({ name }) => lastId(ancestor(name, 'templates'))).filter((id) => id !== 'node') ?? []
  const clusters = useList(api.listClusters, tenant, { whole: true, enabled: holds(api.listClusters) }).data ?? []
  const offered = application.authority
    ? [lastId(application.authority)]
    : authorities?.filter(({ state }) => state === 'active').map(({ name }) => lastId(name))
  const clustersOf = (id: string) =>
    someOf(clusters.filter(({ authority }) => lastId(authority) === id).map(({ name }) => lastId(name)))
  // A developer may not list the clusters, but an authority tells everyone whether some cluster uses it.
  const unlisted = !holds(api.listClusters) && holds(api.getAuthority) && offered && offered.length > 1 ? offered : []
  const details = useQueries({
    queries: unlisted.map((id) => readOptions(api.getAuthority, `${tenant}/authorities/${id}`)),
  })
  const usersOf = (id: string) =>
    clustersOf(id) ||
    (details[unlisted.indexOf(id)]?.data?.usedBy?.some(({ kind }) => kind === 'cluster') ? 'a cluster' : '')
  const inUse = details.every(({ data }) => data) ? offered?.filter(usersOf) : undefined
  return {
    authorities:
      offered && Object.fromEntries(offered.map((id) => [id, usersOf(id) ? `${id} (used by ${usersOf(id)})` : id])),
    /** The authority of all clusters. If they differ, the user chooses. */
    usual: inUse?.length === 1 ? inUse[0] : undefined,
    templates: application.templates?.length
      ? application.templates
      : [...new Set(['application', 'server', ...others])],
  }
}
