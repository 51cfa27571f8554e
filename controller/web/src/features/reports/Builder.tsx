import { Code, MultiSelect, NativeSelect, SimpleGrid, Stack, TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { api, Problem, type Schemas, useRead } from '@/api'
import { getForUpdate } from '@/api/client'
import { label } from '@/text/format'
import { lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { DataTable } from '@/ui/DataTable'
import { Diff } from '@/ui/Diff'
import { useDraft } from '@/ui/form/useDraft'
import { Loaded } from '@/ui/Loaded'
import { Notice } from '@/ui/Notice'
import { Note, Section } from '@/ui/Page'
import { Chart } from './Chart'

export type Definition = Schemas['ReportDefinition']

/** The report in the builder. It has an ID if it was saved before. */
interface Draft {
  id?: string
  definition: Definition
  /** What was saved when the user started. */
  base?: Definition
}

const example: Draft = { definition: { source: 'certificates', groupBy: 'key', chart: 'bar' } }

export function useReportDraft(tenant: string): [Draft, (draft: Draft) => void] {
  const { typed, set } = useDraft([tenant, 'report builder'], [{ key: 'report', label: 'Report' }])
  return [typed.report ? JSON.parse(typed.report) : example, (draft) => set('report', JSON.stringify(draft))]
}

const asText = (definition?: Definition) =>
  Object.entries(definition ?? {})
    .flatMap(([key, value]) => (value ? `${label(key)}: ${value}\n` : []))
    .sort()
    .join('')

interface Props {
  tenant: string
  draft: Draft
  onChange: (draft: Draft) => void
}

const shownRows = 10
// Counting every row of a large tenant takes seconds. Only groups need that.
const countedRows = 200

function Preview({ tenant, definition }: { tenant: string; definition: Definition }) {
  const [{ title: _, ...query }] = useDebouncedValue(definition, 400)
  const preview = useRead(api.previewReport, tenant, {
    query: { ...query, limit: query.groupBy ? undefined : countedRows },
  })
  return (
    <Loaded query={preview}>
      {({ table, chart, total, truncated }) => (
        <Stack gap="xs">
          {chart && total > 0 && (
            <Chart
              label="Preview"
              kind={chart.kind}
              labels={chart.labels ?? []}
              series={(chart.series ?? []).map(({ name, values }) => ({ name, values: values ?? [] }))}
            />
          )}
          <DataTable
            fixedOrder
            label="Preview"
            rows={(table.rows ?? []).slice(0, shownRows).map((row) => row ?? [])}
            columns={Object.fromEntries(
              (table.columns ?? []).map(({ title, type }, i) => [
                title,
                (row: unknown[]) => String(row[i] ?? '').slice(0, type === 'time' ? 10 : undefined),
              ]),
            )}
          />
          <Note>
            {Math.min(total, shownRows)} of {truncated ? `more than ${total}` : total} rows
          </Note>
        </Stack>
      )}
    </Loaded>
  )
}

async function readSaved(name: string) {
  try {
    const { resource, etag } = await getForUpdate(api.getReport, name)
    return { saved: resource.definition, etag }
  } catch (error) {
    if (error instanceof Problem && error.status === 404) return {}
    throw error
  }
}

function Save({ tenant, draft: { id = '', definition, base }, onChange }: Props) {
  const { source, filter, columns, groupBy, sum, chart } = definition
  return (
    <Action
      operation={api.saveReport}
      name={`${tenant}/reports/${id || 'new'}`}
      nameOf={(values) => `${tenant}/reports/${values.id}`}
      label="Save"
      title="Save the report"
      primary
      fields={[
        { key: 'id', label: 'Name', initial: id, required: true },
        { key: 'title', label: 'Title', initial: definition.title },
      ]}
      plan={(values) => readSaved(`${tenant}/reports/${values.id}`)}
      etagOf={({ etag }) => etag}
      showPlan={({ saved }, values) =>
        saved ? (
          <>
            {(values.id !== id || asText(saved) !== asText(base)) && (
              <Notice tone="warn" title="This replaces a version of the report that you have not opened" />
            )}
            <Diff before={asText(saved)} after={asText({ ...definition, title: values.title })} />
          </>
        ) : (
          'This adds a new report.'
        )
      }
      onDone={({ name, definition: saved = definition }) =>
        onChange({ id: lastId(name), definition: saved, base: saved })
      }
      body={({ title }) => ({ ...definition, title })}
      command={(values) => [
        ...['report', 'set', values.id || 'new', '--source', source],
        ['--title', values.title],
        ['--filter', filter],
        ['--columns', columns?.join(',')],
        ['--group-by', groupBy],
        ['--sum', sum],
        ['--chart', chart],
      ]}
    />
  )
}

export function Builder({ tenant, draft, onChange }: Props) {
  const sources = useRead(api.listReportSources, tenant).data?.sources ?? []
  const { definition } = draft
  const set = (change: Partial<Definition>) => onChange({ ...draft, definition: { ...definition, ...change } })
  const fields = sources.find(({ name }) => name === definition.source)?.fields ?? []
  const choices = (of: { name: string; title: string }[]) =>
    of.map(({ name, title }) => ({ value: name, label: title }))
  return (
    <Section title="Report builder" actions={<Save tenant={tenant} draft={draft} onChange={onChange} />}>
      <Stack>
        <SimpleGrid cols={{ base: 1, sm: definition.groupBy ? 4 : 3 }}>
          <NativeSelect
            label="Source"
            data={choices(sources)}
            value={definition.source}
            onChange={({ target }) => onChange({ definition: { source: target.value } })}
          />
          <NativeSelect
            label="Group by"
            data={[{ value: '', label: 'Nothing: list the rows' }, ...choices(fields)]}
            value={definition.groupBy ?? ''}
            onChange={({ target: { value } }) =>
              set({ groupBy: value, columns: undefined, ...(value ? {} : { sum: '', chart: '' }) })
            }
          />
          {definition.groupBy ? (
            <>
              <NativeSelect
                label="Add up"
                data={[
                  { value: '', label: 'Count the rows' },
                  ...choices(fields.filter(({ type }) => type === 'number')),
                ]}
                value={definition.sum ?? ''}
                onChange={({ target }) => set({ sum: target.value })}
              />
              <NativeSelect
                label="Chart"
                data={[
                  { value: '', label: 'None' },
                  { value: 'bar', label: 'Bars' },
                  { value: 'line', label: 'Line' },
                ]}
                value={definition.chart ?? ''}
                onChange={({ target }) => set({ chart: target.value })}
              />
            </>
          ) : (
            <MultiSelect
              label="Columns"
              placeholder={definition.columns ? undefined : 'The usual ones'}
              data={choices(fields)}
              value={definition.columns ?? []}
              onChange={(columns) => set({ columns: columns.length > 0 ? columns : undefined })}
            />
          )}
        </SimpleGrid>
        <TextInput
          label="Filter"
          description={
            <>
              Conditions such as <Code>field=value AND field&lt;30d</Code> on{' '}
              {fields.map(({ name }) => name).join(', ')}
            </>
          }
          value={definition.filter ?? ''}
          onChange={({ target }) => set({ filter: target.value })}
        />
        <Preview tenant={tenant} definition={definition} />
      </Stack>
    </Section>
  )
}
