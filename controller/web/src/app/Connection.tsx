import { Box, Text } from '@mantine/core'
import { useOldState } from '@/api/age'
import type { Connection } from '@/api/live'
import { Notice } from '@/ui/Notice'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'

export function ConnectionBadge({ connection: { state } }: { connection: Connection }) {
  const old = useOldState()
  if (state === 'live' && old) {
    return (
      <span role="status">
        <Status tone="warn">Out of date</Status>
      </span>
    )
  }

  const tone = ({ live: 'ok', connecting: 'idle', lost: 'bad' } as const)[state]
  return (
    <span role="status">
      <Status tone={tone}>{{ live: 'Live', connecting: 'Connecting', lost: 'Offline' }[state]}</Status>
    </span>
  )
}

/** Says that the controller answers from an old state. */
export function AgeNotice() {
  const old = useOldState()
  if (!old) return null
  return (
    <Box mb="md" data-outdated>
      <Notice tone="warn" role="status" title="This page may be out of date">
        <Text>
          {old.since ? (
            <>
              This controller's state was last current at <Time value={old.since} exact />.
            </>
          ) : (
            "No leader has confirmed this controller's state since it started, so its age is unknown."
          )}{' '}
          Other controllers may still work: open one of them.
        </Text>
      </Notice>
    </Box>
  )
}

export function ConnectionNotice({ connection }: { connection: Connection }) {
  if (connection.state !== 'lost') return null
  return (
    <Box mb="md" data-offline>
      <Notice tone="warn" title="The connection to the controller is lost">
        <Text>
          This page stopped updating <Time value={connection.since} />. It reconnects by itself.
        </Text>
      </Notice>
    </Box>
  )
}
