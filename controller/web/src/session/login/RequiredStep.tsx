import { Button } from '@mantine/core'
import { ChangePassword } from '../ChangePassword'
import { EnrolFactor } from '../EnrolFactor'
import { logOut } from '../session'
import { LoginCard } from './LoginCard'

/** What a user must do before the controller allows anything else. */
export default function RequiredStep({ step, onDone }: { step: string; onDone: () => void }) {
  const leave = (
    <Button variant="subtle" c="var(--link)" onClick={() => logOut()}>
      Log out
    </Button>
  )
  return step === 'changePassword' ? (
    <LoginCard title="Choose a new password" description="Your current password works only for this step.">
      <ChangePassword onDone={onDone} />
      {leave}
    </LoginCard>
  ) : (
    <LoginCard title="Add a second factor" description="This system requires one for every login.">
      <EnrolFactor onDone={onDone} />
      {leave}
    </LoginCard>
  )
}
