import { RefreshCw } from 'lucide-react'
import { api } from '@/api'
import { useTenant } from '@/app/location'
import { Action } from '@/ui/Action'

export function AssessNow() {
  return (
    <Action
      operation={api.runAssessment}
      name={useTenant()}
      label="Assess now"
      icon={RefreshCw}
      description="The controllers also assess the tenant every five minutes."
      doneText="Started the assessment"
      command={() => ['compliance', 'assess']}
    />
  )
}
