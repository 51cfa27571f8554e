import { Group, SegmentedControl, Stack, Text } from '@mantine/core'
import { useState } from 'react'
import type { Schemas } from '@/api'
import { api, useRead } from '@/api'
import { ancestor } from '@/text/names'
import { CodeBlock } from '@/ui/CodeBlock'
import type { Field } from '@/ui/Fields'
import { Loaded } from '@/ui/Loaded'
import { Note } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { Time } from '@/ui/Time'
import { useJoinRequests } from './JoinRequests'
import { agentRights, joinCommand } from './join'
import { admittedBy, useJoinTokens } from './OpenTokens'

export const rightsField: Field = {
  key: 'rights',
  label: 'The agent may',
  description: 'Turning on TLS or logins needs edits and restarts. They happen only after you confirm a plan.',
  choices: Object.fromEntries(Object.entries(agentRights).map(([key, { label }]) => [key, label])),
  required: true,
}

const instructions = {
  Linux: 'as root or as the user of Cassandra. The node needs the package csm-agent: see docs/start/packages.md',
  Windows:
    'as an administrator, in Cassandra’s folder. On Windows the agent cannot edit cassandra.yaml or restart Cassandra. ' +
    'To install csm-agent.exe and its service, see docs/start/packages.md',
}

/** The command for each node of a cluster. It makes way for a badge when its host has joined. */
export function JoinCommands({ tokens, rights }: { tokens: Schemas['JoinToken'][]; rights?: string }) {
  const cluster = ancestor(tokens[0]?.name ?? '', 'clusters')
  const isShared = tokens[0]?.networks !== undefined
  const system = useRead(api.getSystem)
  const current = useJoinTokens(cluster)
  const requests = useJoinRequests(cluster)
  const [platform, setPlatform] = useState<keyof typeof instructions>('Linux')
  return (
    <Loaded query={system}>
      {(system) => (
        <>
          <SegmentedControl
            aria-label="Operating system of the nodes"
            data={['Linux', 'Windows']}
            value={platform}
            onChange={setPlatform}
          />
          <Text>
            <Prose text={`Paste the command on ${isShared ? 'each host' : 'its node'}, ${instructions[platform]}`} />
          </Text>
          <Stack mah="55dvh" tabIndex={0} style={{ overflowY: 'auto' }}>
            {tokens.map((token) => {
              const { state, used } = current.find(({ name }) => name === token.name) ?? token
              const title = admittedBy(token)
              const progress = isShared ? `${used} of ${token.uses} hosts have joined` : 'Waiting for the agent'
              const waiting = requests.some(({ node }) => node === token.node)
                ? 'Needs approval on the cluster’s screen'
                : progress
              return (
                <Stack key={token.name} gap={6}>
                  <Group gap="xs" role="status">
                    <b>{title}</b>
                    {state === 'used' ? (
                      <Status tone="ok">Joined</Status>
                    ) : (
                      <Status state={state}>{state === 'open' ? waiting : undefined}</Status>
                    )}
                  </Group>
                  {state === 'open' && (
                    <CodeBlock
                      label={`the command for ${title}`}
                      code={joinCommand(system, token, rights, platform === 'Windows')}
                    />
                  )}
                </Stack>
              )
            })}
          </Stack>
          <Note>
            {isShared ? 'The command admits only new nodes' : 'Each command works once'}, expires{' '}
            <Time value={tokens[0]?.expireTime} />, and is not shown again.
          </Note>
        </>
      )}
    </Loaded>
  )
}
