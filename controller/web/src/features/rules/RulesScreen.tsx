import { ScrollText } from 'lucide-react'
import { api, type Schemas, useList } from '@/api'
import { useTenant } from '@/app/location'
import { Actor } from '@/ui/Actor'
import { type Columns, ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { SetRule } from './SetRule'

const columns: Columns<Schemas['RuleVersion']> = {
  Name: ({ name, warning }) => (
    <>
      <NameLink name={name.split('/').slice(0, 4).join('/')} />
      {warning && <Note>{warning}</Note>}
    </>
  ),
  Version: ({ version }) => version || 'Built in',
  Changed: ({ version, createTime, actor }) =>
    version > 0 && (
      <span>
        <Time value={createTime} /> by <Actor actor={actor} />
      </span>
    ),
  Reason: ({ reason }) => reason || null,
}

export default function RulesScreen() {
  const tenant = useTenant()
  const templates = useList(api.listTemplates, tenant)
  const policies = useList(api.listPolicies, tenant)
  return (
    <Page title="Templates and policies" description="What goes into a certificate, and what is refused.">
      <Section
        title="Templates"
        description="A template sets a certificate's subject, names and lifetime."
        actions={<SetRule kind="template" tenant={tenant} />}
      >
        <ListTable
          label="Templates"
          list={templates}
          columns={columns}
          empty={
            <Empty
              icon={ScrollText}
              title="No templates of your own"
              hint="The built-in ones apply: application, server and node."
            />
          }
        />
      </Section>
      <Section
        title="Policies"
        description="A certificate must pass every policy that applies to it."
        actions={<SetRule kind="policy" tenant={tenant} />}
      >
        <ListTable
          label="Policies"
          list={policies}
          columns={columns}
          empty={
            <Empty icon={ScrollText} title="No policies" hint="Only the built-in checks limit what can be issued." />
          }
        />
      </Section>
    </Page>
  )
}
