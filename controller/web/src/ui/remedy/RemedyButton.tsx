import { Button } from '@mantine/core'
import { useNavigate } from '@tanstack/react-router'
import { ArrowRight } from 'lucide-react'
import type { ReactNode } from 'react'
import { useScreenName } from '@/app/location'
import { useSummaries } from '@/session/diagnosis'
import { can } from '@/session/permissions'
import { useUser } from '@/session/session'
import { useTenants } from '@/session/tenants'
import { ancestor } from '@/text/names'
import { type Command, remedyOf } from './remedies'
import { requestDialog } from './request'

interface Props {
  command: Command | undefined
  primary?: boolean
  /** Shown to a user who gets no button. */
  otherwise?: ReactNode
}

/** Does in the browser what a remedy's command does. It opens a dialog, and never confirms one. */
export function RemedyButton(props: Props) {
  return props.command?.operation === 'secureMigration' ? <SecureButton {...props} /> : <CommandButton {...props} />
}

/** Many problems last until a securing ends. While it runs, their remedy is to follow it. */
function SecureButton({ command, ...props }: Props) {
  const cluster = command?.resource ?? ''
  const { summaryOf, loading } = useSummaries(ancestor(cluster, 'tenants'))
  const isUnderWay = summaryOf(cluster)?.work?.some(({ name }) => ancestor(name, 'migrations'))
  if (loading) return null
  return <CommandButton {...props} command={isUnderWay ? { operation: 'getCluster', resource: cluster } : command} />
}

function CommandButton({ command, primary, otherwise }: Props) {
  const user = useUser()
  const navigate = useNavigate()
  const here = useScreenName()
  const remedy = remedyOf(command, `tenants/${useTenants().current}`)
  if (!remedy) return otherwise
  const { label, operation, name, screen } = remedy
  if (!can(user, operation, name) || (screen === here && operation.method === 'GET')) return otherwise
  async function follow() {
    if (screen !== here) await navigate({ to: `/${screen}` })
    if (operation.method !== 'GET') requestDialog(operation, name)
    // If an earlier step comes first, no dialog opens. The guide at the top names that step.
    scrollTo(0, 0)
  }
  return (
    <Button
      {...(!primary && { variant: 'default', size: 'xs', mt: 4, w: 'fit-content' })}
      rightSection={<ArrowRight size={14} />}
      onClick={follow}
    >
      {label}
    </Button>
  )
}
