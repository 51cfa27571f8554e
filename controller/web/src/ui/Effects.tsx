import { List } from '@mantine/core'
import type { ChangePlan } from '@/api'
import { label } from '@/text/format'
import { shortName } from '@/text/names'
import { Notice } from './Notice'
import { Prose } from './Prose'

/** A plan in the controller's own words. csm shows the same ones. */
export function Effects({ plan }: { plan: ChangePlan }) {
  return (
    <Notice tone={plan.grave ? 'warn' : 'idle'} title={`${label(plan.verb)} ${shortName(plan.name)}`}>
      <List spacing={4} mt={4} size="sm" styles={{ item: { overflowWrap: 'anywhere' } }}>
        {[...new Set(plan.effects)].map((effect) => (
          <List.Item key={effect}>
            <Prose text={effect} />
          </List.Item>
        ))}
      </List>
    </Notice>
  )
}
