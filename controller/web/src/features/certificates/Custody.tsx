import { Text } from '@mantine/core'
import { api, useRead } from '@/api'
import { eventTitle } from '@/features/audit/title'
import { useHolds } from '@/session/permissions'
import { ancestor } from '@/text/names'
import { Actor } from '@/ui/Actor'
import { Loaded } from '@/ui/Loaded'
import { Note, Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { toneOf } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { Timeline, TimelineItem } from '@/ui/Timeline'
import type { Certificate } from './describe'

/** The life of a certificate as the audit log records it. */
export function Custody({ certificate: { name } }: { certificate: Certificate }) {
  const tenant = ancestor(name, 'tenants')
  const enabled = useHolds(tenant)(api.listTenantAuditEntries)
  const custody = useRead(api.getTenantCustody, tenant, { query: { name }, follows: [tenant], enabled })
  if (!enabled) return null
  return (
    <Section title="Custody" description="From the audit log, oldest first.">
      <Loaded query={custody}>
        {({ entries, truncated }) => (
          <Timeline label="Custody">
            {entries?.map(({ id, action, message, actor, time, result }) => (
              <TimelineItem key={id} tone={toneOf(result)}>
                <Text>
                  <Prose text={message || eventTitle({ action, result })} />
                </Text>
                <Note>
                  <Actor actor={actor} />, <Time value={time} />
                </Note>
              </TimelineItem>
            ))}
            {truncated && <TimelineItem>The audit log has more entries.</TimelineItem>}
          </Timeline>
        )}
      </Loaded>
    </Section>
  )
}
