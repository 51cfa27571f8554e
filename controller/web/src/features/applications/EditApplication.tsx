import { useNavigate } from '@tanstack/react-router'
import { Pencil, Plus } from 'lucide-react'
import { api, type Schemas } from '@/api'
import type { Word } from '@/text/command'
import { apiCommand } from '@/text/command'
import { splitLines, splitList } from '@/text/format'
import { lastId, subjectOf, typedSubject } from '@/text/names'
import { Action } from '@/ui/Action'
import { announce } from '@/ui/Announcements'
import type { Field, Values } from '@/ui/Fields'
import { useAuthorities, useSubjects, useTemplates } from '@/ui/pick'

type Application = Schemas['Application']

function fieldsOf(application: Partial<Application>): Field[] {
  const list = (key: 'dns' | 'ips' | 'templates') => ({
    key,
    type: 'list' as const,
    initial: application[key]?.join('\n'),
  })
  return [
    { key: 'description', label: 'Description', initial: application.description },
    {
      key: 'owners',
      label: 'Owners',
      type: 'list',
      pick: useSubjects,
      commas: true,
      description: 'Users or groups. Each also needs the role developer.',

      initial: application.owners?.map(typedSubject).join('\n'),
    },
    { ...list('dns'), label: 'DNS names', placeholder: 'orders.example.com', half: true },
    { ...list('ips'), label: 'IP addresses', half: true },
    {
      key: 'authority',
      label: 'Only this authority',
      pick: useAuthorities,
      placeholder: 'Any',
      initial: lastId(application.authority ?? ''),
      half: true,
    },
    { ...list('templates'), label: 'Only these templates', pick: useTemplates, placeholder: 'Any', half: true },
    {
      key: 'nodeNames',
      label: 'Names of nodes',
      description: 'Sidecar needs them. With one, the owners can pose as that node and collect passwords.',
      choices: { refused: 'Refused', allowed: 'Allowed' },
      initial: application.allowNodeNames ? 'allowed' : 'refused',
    },
  ]
}

function bodyOf({ description, owners = '', dns, ips, authority, templates, nodeNames }: Values) {
  return {
    description,
    owners: splitLines(owners).map(subjectOf),
    dns: splitList(dns),
    ips: splitList(ips),
    authority,
    templates: splitList(templates),
    allowNodeNames: nodeNames === 'allowed',
  }
}

function flagsOf(values: Values): Word[] {
  const { description, owners, dns, ips, authority, templates, allowNodeNames } = bodyOf(values)
  return [
    ['--description', description],
    ...owners.map((owner): Word => ['--owner', owner]),
    ['--dns', dns.join(',')],
    ['--ip', ips.join(',')],
    ['--ca', authority],
    ['--template', templates.join(',')],
    ...(allowNodeNames ? ['--allow-node-names'] : []),
  ]
}

function showWarnings({ warnings }: Application) {
  for (const warning of warnings ?? []) announce(warning, 'warn')
}

export function RegisterApplication({ tenant }: { tenant: string }) {
  const navigate = useNavigate()
  return (
    <Action
      operation={api.createApplication}
      name={tenant}
      label="Register an application"
      confirmLabel="Register"
      icon={Plus}
      fields={[{ key: 'id', label: 'Name', placeholder: 'orders', required: true }, ...fieldsOf({})]}
      body={(values) => ({ id: values.id ?? '', ...bodyOf(values) })}
      command={(values) => ['app', 'create', values.id ?? 'NAME', ...flagsOf(values)]}
      onDone={(application) => {
        showWarnings(application)
        return navigate({ to: `/${application.name}` })
      }}
    />
  )
}

export function EditApplication({ application }: { application: Application }) {
  const body = (values: Values) => ({ ...bodyOf(values), uris: application.uris })
  return (
    <Action
      operation={api.updateApplication}
      name={application.name}
      label="Edit"
      confirmLabel="Save"
      icon={Pencil}
      title={`Edit ${lastId(application.name)}`}
      fields={fieldsOf(application)}
      body={body}
      edits={application}
      command={(values) => apiCommand(`${application.name}:update`, body(values))}
      onDone={showWarnings}
    />
  )
}
