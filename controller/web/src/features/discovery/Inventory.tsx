import { Button, Group } from '@mantine/core'
import { CalendarDays, Upload } from 'lucide-react'
import { api } from '@/api'
import { useFilters, useTenant } from '@/app/location'
import { count, filterValue } from '@/text/format'
import { pemBlocks } from '@/text/pem'
import { Action } from '@/ui/Action'
import { ChoiceFilter, SearchFilter } from '@/ui/FilterBar'
import { Notice } from '@/ui/Notice'
import { Calendar, periodOf } from './Calendar'
import { Items } from './Items'

/** The filters and rows of the list of certificates while it shows the whole inventory. */
export function Inventory() {
  const [filters, setFilters] = useFilters()
  const { q, status, source, calendar } = filters
  const terms = [
    q?.trim() && filterValue(q.trim()),
    status && `status=${filterValue(status)}`,
    source && `source=${filterValue(source)}`,
    calendar && periodOf(filters).filter,
  ]
  return (
    <>
      <Group gap="xs" mb="lg">
        <SearchFilter label="Search by name, path, address, serial or fingerprint" />
        <ChoiceFilter
          param="status"
          label="Status"
          choices={{ '': 'Any status', managed: 'Managed', issued: 'Issued', unmanaged: 'Unmanaged' }}
        />
        <ChoiceFilter
          param="source"
          label="Place"
          choices={{
            '': 'Anywhere',
            store: 'In stores',
            file: 'In files',
            import: 'Imported',
            network: 'On the network',
          }}
        />
        <Button
          variant="default"
          leftSection={<CalendarDays size={16} />}
          onClick={() => setFilters({ calendar: calendar ? undefined : 'shown', month: undefined, day: undefined })}
        >
          {calendar ? 'Hide the calendar' : 'Expiry calendar'}
        </Button>
      </Group>
      {calendar && <Calendar />}
      <Items ownSearch filter={terms.filter(Boolean).join(' AND ')} />
    </>
  )
}

export function ImportCertificates() {
  return (
    <Action
      operation={api.importFoundCertificates}
      name={useTenant()}
      label="Import"
      title="Import certificates"
      icon={Upload}
      description="CSM then watches their expiry. A private key in the file is not sent."
      fields={[
        {
          key: 'source',
          label: 'Name of the set',
          placeholder: 'partner',
          description: 'An import with the same name replaces it',
          required: true,
        },
        { key: 'file', label: 'Certificates (PEM)', type: 'file', required: true },
      ]}
      body={({ source = '', file }) => ({
        source,
        certificates: pemBlocks(file, 'CERTIFICATE').map((der, i) => ({
          der,
          format: 'pem',
          path: source,
          entry: String(i + 1),
        })),
      })}
      command={({ source }) => ['certificate', 'import', 'FILE', ['--source', source]]}
      showResult={({ certificates, leftOut }) => (
        <Notice
          role="status"
          tone={leftOut ? 'warn' : 'ok'}
          title={`Imported ${count(certificates, 'certificate')}${leftOut ? `, and left out ${leftOut}` : ''}`}
        />
      )}
    />
  )
}
