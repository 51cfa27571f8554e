import { Button, Group, Modal } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { SearchX } from 'lucide-react'
import { useState } from 'react'
import { api, type Schemas, useList } from '@/api'
import { type Filters, useFilters, useTenant } from '@/app/location'
import { useCan } from '@/session/permissions'
import { count, exactTime, filterValue, label } from '@/text/format'
import { actorName, shortName } from '@/text/names'
import { Actor } from '@/ui/Actor'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { ChoiceFilter, SearchFilter, TimeFilter } from '@/ui/FilterBar'
import { NameLink } from '@/ui/NameLink'
import { Notice } from '@/ui/Notice'
import { Note, Page, Section } from '@/ui/Page'
import { Detail, Prose } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { EntryDetails } from './EntryDetails'
import { ExportLog } from './ExportLog'
import { actionOf, eventTitle } from './title'

function filterOf({ actor, action, resource, only, since, from, until }: Filters): string {
  const terms = Object.entries({ actor, action, resource }).flatMap(([field, value]) =>
    value?.trim() ? [`${field}=${filterValue(value.trim().replace(/(.*) \(certificate\)$/, 'certificate:$1'))}`] : [],
  )
  if (since === 'custom') {
    if (from) terms.push(`time>${filterValue(from)}`)
    if (until) terms.push(`time<${filterValue(until)}`)
  } else if (since) terms.push(`time>${filterValue(`-${since}`)}`)
  return [...terms, ...(only === 'security' || only === 'refused' ? [`${only}=true`] : [])].join(' AND ')
}

export default function AuditScreen() {
  const tenant = useTenant()
  const [filters] = useFilters()
  const actions = useList(api.listAuditActions, '', { whole: true, enabled: !!filters.action }).data ?? []
  const action = actionOf(
    filters.action,
    actions.map(({ name }) => name),
  )
  const filter = filterOf({ ...filters, action })
  const systemWide = useCan(api.listAuditEntries, '')
  const everything = systemWide && filters.scope !== 'tenant'
  const entries = useList<'listAuditEntries' | 'listTenantAuditEntries'>(
    everything ? api.listAuditEntries : api.listTenantAuditEntries,
    everything ? '' : tenant,
    {
      query: { filter, pageSize: 25 },
      follows: [''],
    },
  )
  const [open, setOpen] = useState<Schemas['AuditEntry']>()
  return (
    <Page
      title="Audit log"
      description="Who did what, from where, and why."
      actions={<ExportLog tenant={everything ? '' : tenant} filter={filter} />}
    >
      <Section>
        <Group gap="xs" mb="lg">
          <SearchFilter param="actor" label="Actor, such as alice" />
          <SearchFilter param="action" label="Action, such as key.export" />
          <SearchFilter param="resource" label="Resource, such as prod-eu/n7" />
          <ChoiceFilter
            param="only"
            label="Kind of event"
            choices={{ '': 'All events', security: 'Security events', refused: 'Refused or failed' }}
          />
          <ChoiceFilter
            param="since"
            label="Period"
            choices={{
              '': 'Any time',
              '1h': 'Last hour',
              '24h': 'Last 24 hours',
              '168h': 'Last 7 days',
              '720h': 'Last 30 days',
              custom: 'Between two times',
            }}
          />
          {systemWide && (
            <ChoiceFilter param="scope" label="Scope" choices={{ '': 'Whole system', tenant: 'This tenant' }} />
          )}
        </Group>
        {filters.since === 'custom' && (
          <Group gap="xs" mt={-8} mb="lg">
            <TimeFilter param="from" label="From" />
            <TimeFilter param="until" label="Until" />
          </Group>
        )}
        {entries.warning && <Notice tone="warn" role="status" title={<Prose text={entries.warning} />} />}
        <ListTable
          label="Audit log"
          ownSearch
          fixedOrder
          list={entries}
          rowKey={({ id }) => id}
          empty={
            <Empty
              icon={SearchX}
              title="No event matches"
              hint="Type names as the table shows them. To filter by an action, choose it in a row."
            />
          }
          columns={{
            Event: (entry) => (
              <>
                <Link to="." search={{ ...filters, action: entry.action }} title={`Show only ${entry.action}`}>
                  {eventTitle(entry)}
                </Link>
                <Detail text={entry.message} />
              </>
            ),
            Result: ({ result }) => <Status state={result}>{result === 'ok' ? 'OK' : undefined}</Status>,
            Actor: ({ actor, onBehalfOf }) => (
              <>
                <Actor actor={onBehalfOf ?? actor} />
                {onBehalfOf && <Note>{actorName(actor)}</Note>}
              </>
            ),
            Resource: ({ resource, items }) => (
              <>
                <Resource name={resource} />
                {items && items.length > 1 && <Note>{count(items.length, 'certificate')} in all</Note>}
              </>
            ),
            Time: ({ time }) => (filters.since === 'custom' ? exactTime(time) : <Time value={time} />),
            '': (entry) => (
              <Button variant="default" size="xs" onClick={() => setOpen(entry)}>
                Proof
              </Button>
            ),
          }}
        />
      </Section>
      <Modal opened={!!open} onClose={() => setOpen(undefined)} title={open && eventTitle(open)}>
        {open && <EntryDetails entry={open} />}
      </Modal>
    </Page>
  )
}

/** A resource whose ID is a hash is shown by its kind. The hash stays, because the filter takes it. */
function Resource({ name = '' }: { name?: string }) {
  const kind = /(\w+)s\/[0-9a-f]{8,}$/.exec(name)?.[1]
  if (!kind) return <NameLink name={name} />
  return (
    <div>
      <NameLink name={name}>{kind === 'dek' ? 'Data key' : label(kind)}</NameLink>
      <Note>{shortName(name)}</Note>
    </div>
  )
}
