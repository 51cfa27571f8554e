import { Button, Group } from '@mantine/core'
import { CalendarClock, FileText } from 'lucide-react'
import { api, download, type Schemas, useList } from '@/api'
import { useTenant } from '@/app/location'
import { useCan } from '@/session/permissions'
import { lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { type Columns, ListTable } from '@/ui/DataTable'
import { saveFile } from '@/ui/download'
import { Empty } from '@/ui/Empty'
import { Note, Page, Section } from '@/ui/Page'
import { Detail } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { Builder, useReportDraft } from './Builder'
import { RunReport } from './RunReport'

const fileColumns: Columns<Schemas['ReportFile']> = {
  File: ({ title, fileName, size }) => (
    <>
      {title}
      <Note>
        {fileName}, {Math.ceil(size / 1024)} KiB
      </Note>
    </>
  ),
  Written: ({ createTime }) => <Time value={createTime} />,
  By: ({ actor }) => <Actor actor={actor} />,
  '': ({ name, fileName }) => (
    <Action
      operation={api.downloadReportFile}
      name={name}
      label="Download"
      title={`Download ${fileName}`}
      small
      run={async () => saveFile(fileName, await download(api.downloadReportFile, name))}
      command={() => ['report', 'download', lastId(name)]}
    />
  ),
}

const scheduleColumns: Columns<Schemas['ReportSchedule']> = {
  Schedule: ({ name, report, format, every, at }) => (
    <>
      {lastId(name)}
      <Note>
        {report} as {format}, every {every} at {at} UTC
      </Note>
    </>
  ),
  'Sends through': ({ channels }) => channels?.map((name) => lastId(name)).join(', '),
  'Runs as': ({ actor }) => <Actor actor={actor} />,
  'Next run': ({ nextTime, problem }) => (
    <>
      <Time value={nextTime} /> {problem && <Status tone="bad">Last run failed</Status>}
      <Detail text={problem} />
    </>
  ),
  '': ({ name }) => (
    <Action
      operation={api.deleteReportSchedule}
      name={name}
      label="Delete"
      title={`Delete ${lastId(name)}`}
      small
      danger
      command={() => ['report', 'schedule', 'delete', lastId(name)]}
    />
  ),
}

export default function ReportsScreen() {
  const tenant = useTenant()
  const reports = useList(api.listReports, tenant)
  const files = useList(api.listReportFiles, tenant, { query: { pageSize: 5 } })
  const schedules = useList(api.listReportSchedules, tenant, { follows: [`${tenant}/jobs`] })
  const builds = useCan(api.previewReport, tenant)
  const [draft, setDraft] = useReportDraft(tenant)
  const reportColumns: Columns<Schemas['Report']> = {
    Report: ({ title }) => title,
    Name: ({ name }) => lastId(name),
    '': (report) => {
      const { name, definition } = report
      return (
        <Group gap="xs" justify="end">
          {definition && builds && (
            <Button
              variant="default"
              size="xs"
              onClick={() => setDraft({ id: lastId(name), definition, base: definition })}
            >
              Edit below
            </Button>
          )}
          <Action
            operation={api.deleteReport}
            name={name}
            label="Delete"
            title={`Delete ${lastId(name)}`}
            small
            danger
            hidden={!definition}
            command={() => ['report', 'delete', lastId(name)]}
          />
          <RunReport report={report} tenant={tenant} />
        </Group>
      )
    },
  }
  return (
    <Page title="Reports" description="Write a report now or on a schedule, or build your own.">
      <Section>
        <ListTable label="Reports" list={reports} columns={reportColumns} empty={null} />
      </Section>
      {builds && <Builder tenant={tenant} draft={draft} onChange={setDraft} />}
      <Section title="Files" description="The tenant keeps its newest 100.">
        <ListTable
          label="Files"
          list={files}
          columns={fileColumns}
          empty={<Empty icon={FileText} title="No files" />}
        />
      </Section>
      <Section title="Schedules">
        <ListTable
          label="Schedules"
          list={schedules}
          columns={scheduleColumns}
          empty={<Empty icon={CalendarClock} title="No schedules" />}
        />
      </Section>
    </Page>
  )
}
