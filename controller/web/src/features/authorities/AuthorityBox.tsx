import { Group, Text } from '@mantine/core'
import { Landmark, Stamp } from 'lucide-react'
import type { ReactNode } from 'react'
import type { Schemas } from '@/api'
import { someOf } from '@/text/format'
import { lastId } from '@/text/names'
import { FirstFew } from '@/ui/FirstFew'
import { NameLink } from '@/ui/NameLink'
import { Note } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Expiry, useNow } from '@/ui/Time'
import { describeAuthority } from './Hierarchy'
import classes from './SigningPicture.module.css'
import { successorOf } from './signing'

/** An authority with the issuing CAs that sign now. Its own screen has the whole hierarchy. */
export function AuthorityBox({ authority, children }: { authority: Schemas['Authority']; children: ReactNode }) {
  const now = useNow()
  const isActive = authority.state === 'active'
  const issuing = authority.issuers?.filter(({ kind, state }) => kind === 'issuing' && state === 'active') ?? []
  const signing = issuing.filter((issuer) => !successorOf(issuer, issuing, now))
  const replaced = issuing.filter((issuer) => !signing.includes(issuer)).map(({ name }) => lastId(name))
  return (
    <div className={classes.authority} data-idle={!isActive || undefined}>
      <Group gap={8} wrap="nowrap">
        <Landmark size={18} />
        <Text component="div" fw={600} miw={0}>
          <NameLink name={authority.name} />
        </Text>
        {!isActive && <Status state={authority.state} />}
      </Group>
      <Note>{describeAuthority(authority)}</Note>
      <div className={classes.issuers}>
        <FirstFew>
          {signing.map(({ name, region, notAfter }) => (
            <Group key={name} gap={8} wrap="nowrap" align="baseline">
              <Stamp size={14} />
              <div>
                {lastId(name)}
                <Note>
                  Issuing CA{region && ` for ${region}`}, expires <Expiry value={notAfter} />
                </Note>
              </div>
            </Group>
          ))}
        </FirstFew>
        {signing.length === 0 && <Note>{authority.noKey ? 'It signs outside CSM.' : 'It has no issuing CA.'}</Note>}
        {replaced.length > 0 && <Note>Replaced: {someOf(replaced)}</Note>}
        {children}
      </div>
    </div>
  )
}
