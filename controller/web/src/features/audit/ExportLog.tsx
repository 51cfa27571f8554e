import { Download } from 'lucide-react'
import { api, call, download } from '@/api'
import { useCan } from '@/session/permissions'
import { count, exactTime } from '@/text/format'
import { lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { saveFile } from '@/ui/download'
import { withinRateLimit } from '@/ui/form/each'
import { Findings, Notice } from '@/ui/Notice'
import { Prose } from '@/ui/Prose'
import { csvHeader, csvLine, exportHeader } from './files'

// The browser holds the whole file in memory.
const maxEvents = 200_000
const tooMany = `the browser exports at most ${count(maxEvents, 'event')}; narrow the filters, or use the csm command`

interface Saved {
  summary: string
  warnings: string[]
}

async function saveMatches(tenant: string, filter: string, format: string): Promise<Saved> {
  const lines: string[] = []
  const warnings = new Set<string>()
  const operation = tenant ? api.listTenantAuditEntries : api.listAuditEntries
  let pageToken: string | undefined
  do {
    const options = { query: { filter, pageToken, pageSize: 1000 }, onWarning: (text: string) => warnings.add(text) }
    const page = await withinRateLimit(() =>
      call<'listAuditEntries' | 'listTenantAuditEntries'>(operation, tenant, options),
    )
    for (const entry of page.items ?? []) lines.push(format === 'csv' ? csvLine(entry) : `${JSON.stringify(entry)}\n`)
    if (lines.length > maxEvents) throw new Error(tooMany)
    pageToken = page.nextPageToken
  } while (pageToken)
  saveFile(`audit-events.${format}`, new Blob(format === 'csv' ? [csvHeader, ...lines] : lines))
  return { summary: `Saved ${count(lines.length, 'event')}`, warnings: [...warnings] }
}

async function saveSigned(tenant: string): Promise<Saved> {
  const { checkpoint, keys } = await call(api.getAuditLog)
  if (!checkpoint) throw new Error('the controllers have not signed the log yet; try again in a few seconds')
  const { note, size, time } = checkpoint
  if (size > maxEvents) throw new Error(tooMany)
  const parts = [exportHeader(note, keys?.map(({ key }) => key) ?? [])]
  let withheld = 0
  for (let from = 0; from < size;) {
    const query = { from, to: size, tenant: lastId(tenant) }
    const lines = await (await withinRateLimit(() => download(api.exportAuditEntries, '', { query }))).text()
    if (!lines.endsWith('\n')) throw new Error('the controller’s answer is incomplete; export again')
    parts.push(lines)
    const entries = lines.trimEnd().split('\n')
    from += entries.length
    withheld += entries.filter((line) => !JSON.parse(line).event).length
  }
  saveFile('audit.jsonl', new Blob(parts))
  return {
    summary: `Saved ${count(size - withheld, 'event')}, signed ${exactTime(time)}. \`csm audit verify audit.jsonl${withheld ? ' --allow-withheld' : ''}\` checks them offline.`,
    warnings: withheld ? [`Of ${count(withheld, 'other event')}, the file has only the hashes.`] : [],
  }
}

/** Exports the log of a tenant, or of the system if the tenant is ''. */
export function ExportLog({ tenant, filter }: { tenant: string; filter: string }) {
  // The route is the system's, and withholds the events that the user may not see.
  const signed = useCan({ ...api.exportAuditEntries, suffix: '' }, tenant)
  const choices = {
    csv: 'The filtered events, for a spreadsheet (CSV)',
    jsonl: 'The filtered events, as lines of JSON',
    ...(signed && { signed: 'The whole log, with its signatures' }),
  }
  return (
    <Action<'listTenantAuditEntries', undefined, Saved>
      operation={api.listTenantAuditEntries}
      name={tenant}
      label="Export"
      title="Export the audit log"
      icon={Download}
      fields={[{ key: 'format', label: 'Content', choices }]}
      run={({ format = 'csv' }) => (format === 'signed' ? saveSigned(tenant) : saveMatches(tenant, filter, format))}
      command={({ format }) => [
        ...(format === 'signed'
          ? ['audit', 'export', '--out', 'audit.jsonl']
          : ['audit', 'search', '--limit', '0', format === 'csv' ? '--csv' : '--output=jsonl']),
        ['--filter', format !== 'signed' && filter],
        ['-T', lastId(tenant) === 'default' && 'default'],
      ]}
      showResult={({ summary, warnings }) => (
        <>
          <Notice tone="idle" role="status" title={<Prose text={summary} />} />
          <Findings findings={warnings.map((message) => ({ message }))} />
        </>
      )}
    />
  )
}
