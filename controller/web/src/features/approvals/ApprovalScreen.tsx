import { Stack, Text } from '@mantine/core'
import { api, useRead } from '@/api'
import { useScreenName, useTenant } from '@/app/location'
import { useUser } from '@/session/session'
import { label } from '@/text/format'
import { actorName, ancestor, lastId } from '@/text/names'
import { Action, optionalReasonField, reasonField } from '@/ui/Action'
import { Actor } from '@/ui/Actor'
import { CodeBlock } from '@/ui/CodeBlock'
import { Effects } from '@/ui/Effects'
import { Facts } from '@/ui/Facts'
import { Loaded } from '@/ui/Loaded'
import { NameLink } from '@/ui/NameLink'
import { Note, Page, Section, SideBySide } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { Timeline, TimelineItem } from '@/ui/Timeline'
import { Complete } from './Complete'
import { type Approval, ApprovalStatus, givesCertificate, titleOf } from './describe'

export default function ApprovalScreen() {
  const query = useRead(api.getApproval, useScreenName())
  const approval = query.data
  return (
    <Page
      title={approval ? titleOf(approval) : 'Approval'}
      parent={{ label: 'Approvals', name: `${useTenant()}/approvals` }}
      status={approval && <ApprovalStatus approval={approval} />}
      actions={approval && <Decisions approval={approval} />}
    >
      <Loaded query={query}>
        {(approval) => (
          <SideBySide
            main={
              <Section title="What is requested">
                <Stack>
                  <Effects plan={approval.plan} title={titleOf(approval)} />
                  <Facts
                    facts={{
                      Concerns: (
                        <NameLink name={approval.plan.name}>
                          {ancestor(approval.plan.name, 'certificates') ? 'This certificate' : undefined}
                        </NameLink>
                      ),
                    }}
                  />
                  <details>
                    <summary>The exact request</summary>
                    <CodeBlock
                      label="request"
                      code={`${approval.request.method} ${approval.request.path}\n${JSON.stringify(approval.request.body ?? {}, null, 2)}`}
                    />
                  </details>
                </Stack>
              </Section>
            }
            side={
              <Section title="Progress">
                <Progress approval={approval} />
              </Section>
            }
          />
        )}
      </Loaded>
    </Page>
  )
}

function Decisions({ approval }: { approval: Approval }) {
  const { name, state, requester } = approval
  const { actor, subject } = useUser()
  const own = requester === actor || requester === subject
  const decision = (verb: string) => ({
    name,
    knownAs: titleOf(approval),
    title: `${label(verb)}: ${titleOf(approval)}`,
    body: ({ reason }: { reason?: string }) => ({ reason }),
    command: ({ reason }: { reason?: string }) => [
      'approval',
      verb,
      lastId(name),
      ...(reason ? ['--reason', reason] : []),
    ],
  })
  return (
    <>
      <Action
        {...decision('cancel')}
        operation={api.cancelApproval}
        label="Withdraw"
        hidden={!own || (state !== 'pending' && state !== 'approved')}
        fields={[optionalReasonField]}
      />
      <Action
        {...decision('deny')}
        operation={api.denyApproval}
        label="Deny"
        danger
        hidden={own || state !== 'pending'}
        fields={[reasonField]}
      />
      <Action
        {...decision('approve')}
        operation={api.approveApproval}
        label="Approve"
        primary
        hidden={own || state !== 'pending' || approval.firstApprover === subject}
        fields={[optionalReasonField]}
      />
      <Complete approval={approval} hidden={!own || state !== 'approved' || !!approval.plan.secret} />
    </>
  )
}

function Progress({ approval }: { approval: Approval }) {
  const { state, requester, firstApprover, decider, expireTime, result } = approval
  const granted = state === 'approved' || state === 'used' || (state === 'expired' && !!decider)
  const approver = firstApprover ? 'one more approver' : 'a second person'
  const lastStep = approval.plan.secret ? 'repeat the original request' : 'complete it'
  return (
    <Timeline label="Progress">
      <TimelineItem tone="ok">
        <Text fw={550}>
          Requested by <Actor actor={requester} />
        </Text>
        <Text>{approval.reason}</Text>
        <Note>
          <Time value={approval.createTime} />
        </Note>
      </TimelineItem>
      {firstApprover && (
        <TimelineItem tone="ok">
          <Text fw={550}>
            Approved by <Actor actor={firstApprover} />
          </Text>
        </TimelineItem>
      )}
      {decider && (
        <TimelineItem tone={granted ? 'ok' : 'bad'}>
          <Text fw={550}>
            {granted ? 'Approved' : label(state)} by <Actor actor={decider} />
          </Text>
          <Text>{approval.decisionReason}</Text>
          <Note>
            <Time value={approval.decideTime} />
          </Note>
        </TimelineItem>
      )}
      {(state === 'pending' || state === 'approved') && (
        <TimelineItem tone="busy">
          <Text fw={550}>Waiting for {state === 'pending' ? approver : `${actorName(requester)} to ${lastStep}`}</Text>
          <Note>
            Expires <Time value={expireTime} />
          </Note>
        </TimelineItem>
      )}
      {state === 'expired' && (
        <TimelineItem>
          Expired <Time value={expireTime} />
        </TimelineItem>
      )}
      {state === 'used' && (
        <TimelineItem tone="ok">
          <Text fw={550}>Completed</Text>
          <NameLink name={result}>{givesCertificate(approval) ? 'Open the certificate' : undefined}</NameLink>
        </TimelineItem>
      )}
    </Timeline>
  )
}
