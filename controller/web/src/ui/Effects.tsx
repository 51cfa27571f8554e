import { List } from '@mantine/core'
import type { ChangePlan } from '@/api'
import { planTitle } from '@/text/plans'
import { Notice } from './Notice'
import { Prose } from './Prose'

/** A plan in the controller's own words. csm shows the same ones. */
export function Effects({ plan, title = planTitle(plan) }: { plan: ChangePlan; title?: string }) {
  return (
    <Notice tone={plan.grave ? 'warn' : 'idle'} title={title}>
      <List mah={360} tabIndex={0} style={{ overflowY: 'auto' }} spacing={4} mt={4} size="sm">
        {[...new Set(plan.effects)].map((effect) => (
          <List.Item key={effect}>
            <Prose text={effect} />
          </List.Item>
        ))}
      </List>
    </Notice>
  )
}
