import { Stack, Text } from '@mantine/core'
import { RefreshCw } from 'lucide-react'
import { api, call, type Schemas } from '@/api'
import { count, splitList } from '@/text/format'
import { lastId } from '@/text/names'
import { Action, reasonField } from '@/ui/Action'
import type { Values } from '@/ui/Fields'
import { Fold } from '@/ui/Fold'
import { Impact } from '@/ui/Impact'
import { Findings } from '@/ui/Notice'
import { Detail } from '@/ui/Prose'
import { useNodes } from '@/ui/pick'
import { Timeline, TimelineItem } from '@/ui/Timeline'

function requestOf({ canary, width, bake, nodes }: Values): Schemas['RolloutBody'] {
  return { canary: Number(canary), width: Number(width), bake, nodes: splitList(nodes) }
}

export function StartRollout({ cluster, hidden }: { cluster: string; hidden: boolean }) {
  return (
    <Action
      operation={api.startRollout}
      name={cluster}
      label="Plan a rollout"
      confirmLabel="Start the rollout"
      icon={RefreshCw}
      hidden={hidden}
      title={`Renew the certificates of ${lastId(cluster)}`}
      description="Nodes renew wave by wave. The rollout checks the ring before each wave, and halts when a node fails."
      fields={[
        { key: 'canary', label: 'Nodes in the first wave', type: 'number', initial: '1', required: true, half: true },
        { key: 'width', label: 'Nodes that change at once', type: 'number', initial: '1', required: true, half: true },
        { key: 'bake', label: 'Pause between waves', initial: '1m', required: true, half: true },
        { key: 'nodes', label: 'Only these nodes', type: 'list', pick: useNodes, placeholder: 'All nodes', half: true },
        reasonField,
      ]}
      plan={(values) => call(api.planRollout, cluster, { body: requestOf(values) })}
      showPlan={(plan) => <RolloutPlan plan={plan} />}
      body={(values, plan) => ({ ...requestOf(values), reason: values.reason ?? '', planHash: plan.planHash })}
      command={({ canary, width, bake, nodes, reason }, plan) => [
        'rollout',
        plan ? 'start' : 'plan',
        ['-c', lastId(cluster)],
        ['--canary', canary !== '1' && canary],
        ['--width', width !== '1' && width],
        ['--bake', bake !== '1m' && bake],
        ['--node', splitList(nodes).join(',')],
        ['--plan', plan?.planHash],
        ['--reason', !!plan && reason],
      ]}
    />
  )
}

function RolloutPlan({ plan }: { plan: Schemas['Plan'] }) {
  const waves = plan.waves ?? []
  const nodes = waves.flatMap((wave) => wave.nodes ?? [])
  return (
    <Stack>
      <Impact impact={plan.impact} />
      <Findings findings={plan.risks} />
      <Findings findings={plan.now} />
      <Findings
        findings={plan.left?.map(({ node, why, remedy }) => ({
          message: `${lastId(node)} is left out: ${why}`,
          remedy,
        }))}
      />
      <Fold title={`${count(nodes.length, 'node')} in ${count(waves.length, 'wave')}`}>
        <Timeline label="Waves">
          {waves.map((wave) => (
            <TimelineItem key={wave.title} tone="busy">
              <Text fw={550}>{wave.title}</Text>
              <Text lineClamp={2}>{wave.nodes?.map(({ node }) => lastId(node)).join(', ')}</Text>
              <Detail text={wave.why} />
            </TimelineItem>
          ))}
        </Timeline>
      </Fold>
    </Stack>
  )
}
