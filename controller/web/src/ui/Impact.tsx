import { Clock, RotateCw, Unplug, Users } from 'lucide-react'
import type { Schemas } from '@/api'
import { Prose } from './Prose'
import classes from './ui.module.css'

/** What a plan does to a running cluster. It comes first in the plan, as in csm. */
export function Impact({ impact }: { impact?: Schemas['PlanImpact'] }) {
  if (!impact) return null
  const { restarts, time, outage, clients, disrupts, affectsClients } = impact
  const facts = [
    { term: 'Restarts', Icon: RotateCw, text: restarts },
    { term: 'Time', Icon: Clock, text: time },
    { term: 'Outage', Icon: Unplug, text: outage, warns: disrupts },
    { term: 'Clients', Icon: Users, text: clients, warns: affectsClients },
  ]
  return (
    <dl className={classes.impact}>
      {facts.map(({ term, Icon, text, warns }) => (
        <div key={term} data-tone={warns ? 'warn' : 'idle'}>
          <dt>
            <Icon size={15} /> {term}
          </dt>
          <dd>
            <Prose text={text === 'none' ? 'None' : text} />
          </dd>
        </div>
      ))}
    </dl>
  )
}
