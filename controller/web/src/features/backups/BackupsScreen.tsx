import { DatabaseBackup } from 'lucide-react'
import { api, type Schemas, useList, useRead } from '@/api'
import { useCan } from '@/session/permissions'
import { isSet } from '@/text/format'
import { lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { type Columns, ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { Note, Page, Section } from '@/ui/Page'
import { Detail } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { BackUp } from './BackUp'
import { RestoreReview } from './RestoreReview'
import { Settings } from './Settings'

function Lock({ lock }: { lock: Schemas['Backup']['lock'] }) {
  if (!lock) return 'No'
  if (lock.legalHold) return 'Legal hold of the store'
  return (
    <>
      Until <Time value={lock.expireTime} exact />
      <Note>{lock.mode}</Note>
    </>
  )
}

const columns: Columns<Schemas['Backup']> = {
  Backup: ({ name, location }) => (
    <>
      {lastId(name)}
      <Note>{location.startsWith('s3://') ? location.split('/', 3).join('/') : 'Folder'}</Note>
    </>
  ),
  State: ({ state, problem, notes }) => (
    <div>
      <Status state={state} tone={state === 'ready' && problem ? 'warn' : undefined} />
      <Detail text={problem} />
      {notes?.map((note) => (
        <Detail text={note} key={note} />
      ))}
    </div>
  ),
  Created: ({ createTime, controller }) => (
    <>
      <Time value={createTime} />
      <Note>by {controller}</Note>
    </>
  ),
  Verified: ({ state, verifyTime }) => {
    if (!isSet(verifyTime)) return 'Never'
    return state === 'ready' ? <Time value={verifyTime} /> : 'No longer'
  },
  Size: ({ size }) => size > 0 && `${(size / 2 ** 20).toFixed(1)} MiB`,
  Locked: ({ lock }) => <Lock lock={lock} />,
  '': ({ name, state }) => (
    <Action
      operation={api.verifyBackup}
      name={name}
      label="Verify"
      title={`Verify ${lastId(name)}`}
      description="The controller decrypts the backup and restores it as a test."
      small
      hidden={state !== 'ready'}
      command={() => ['backup', 'verify', lastId(name)]}
    />
  ),
}

export default function BackupsScreen() {
  const backups = useList(api.listBackups, '', { query: { orderBy: 'name desc' } })
  const settings = useRead(api.getBackupSettings, '', { enabled: useCan(api.getBackupSettings, '') }).data
  return (
    <Page
      title="Backups"
      description="Encrypted copies of the whole state. A locked backup stays until its lock ends, even beyond the number to keep."
      actions={settings?.enabled !== false && <BackUp />}
    >
      <RestoreReview />
      {settings && <Settings settings={settings} />}
      <Section>
        <ListTable
          label="Backups"
          values={{ Size: ({ size }) => size }}
          list={backups}
          columns={columns}
          empty={
            <Empty
              icon={DatabaseBackup}
              title="No backups"
              hint="Without one, the CAs are lost with the controllers."
            />
          }
        />
      </Section>
    </Page>
  )
}
