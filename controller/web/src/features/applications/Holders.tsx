import { RefreshCw } from 'lucide-react'
import { api, useList } from '@/api'
import { lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { ListTable } from '@/ui/DataTable'
import { Empty } from '@/ui/Empty'
import { NameLink } from '@/ui/NameLink'
import { Section } from '@/ui/Page'
import { Detail } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'

/** The hosts that renew the files of the application with this full name. */
export function Holders({ application }: { application: string }) {
  const holders = useList(api.listHolders, application)
  return (
    <Section title="Holders" description="Each host that renews its own files, and the certificate that it has loaded.">
      <ListTable
        label="Holders"
        list={holders}
        empty={<Empty icon={RefreshCw} title="No holder yet" hint="A host appears when it runs csm app refresh." />}
        columns={{
          Holder: ({ name, location }) => location ?? lastId(name),
          State: ({ state, problem }) => (
            <>
              <Status state={state} />
              <Detail text={problem} />
            </>
          ),
          Certificate: ({ certificate }) => <NameLink name={certificate}>{lastId(certificate).slice(0, 12)}</NameLink>,
          Expires: ({ expireTime }) => <Time value={expireTime} />,
          'Last contact': ({ contactTime }) => <Time value={contactTime} />,
          Requester: ({ requester }) => <Actor actor={requester} />,
          '': ({ name, location }) => (
            <Action
              operation={api.deleteHolder}
              name={name}
              knownAs={location}
              label="Dismiss"
              title="Dismiss a host that no longer exists"
              doneText="Dismissed the holder"
              small
              command={() => ['app', 'holder', 'dismiss', `${lastId(application)}/${lastId(name)}`]}
            />
          ),
        }}
      />
    </Section>
  )
}
