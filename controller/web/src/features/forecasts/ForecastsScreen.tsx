import { useTenant } from '@/app/location'
import { ChoiceFilter } from '@/ui/FilterBar'
import { Page } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Capacity } from './Capacity'
import { Rates } from './Rates'
import { Accuracy, Renewals } from './Renewals'

export default function ForecastsScreen() {
  const tenant = useTenant()
  return (
    <Page
      title="Forecasts"
      description={<Prose text="What happens if nothing changes. See docs/guides/operations.md#forecasts" />}
      actions={
        <ChoiceFilter
          param="days"
          label="Renewals"
          choices={{ '': 'Renewals in 30 days', 90: 'Renewals in 90 days' }}
        />
      }
    >
      <Renewals tenant={tenant} />
      <Capacity tenant={tenant} />
      <Rates tenant={tenant} />
      <Accuracy tenant={tenant} />
    </Page>
  )
}
