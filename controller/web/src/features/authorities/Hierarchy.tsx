import { Group, Text } from '@mantine/core'
import { Cpu, KeyRound, Landmark, Stamp, Unplug, Vault } from 'lucide-react'
import type { Schemas } from '@/api'
import { label } from '@/text/format'
import { commonName, lastId } from '@/text/names'
import { Note } from '@/ui/Page'
import { Status } from '@/ui/Status'
import { Time, useNow } from '@/ui/Time'
import classes from './Hierarchy.module.css'
import { successorOf } from './signing'

type Authority = Schemas['Authority']
type Issuer = Schemas['Issuer']

/** The ID of a CA outside CSM is a hash, so people know it only by its subject. */
export const titleOfIssuer = ({ name, subject, keys }: Issuer) => (keys?.length ? lastId(name) : commonName(subject))

export function describeAuthority({ displayName, algorithm, signatures }: Authority): string {
  return [displayName, algorithm, signatures === 'hybrid' && 'with post-quantum signatures'].filter(Boolean).join(' · ')
}

/** The CAs of an authority as a tree, from the root to the issuing CAs. A peer CA signs itself, so it stands apart. */
export function Hierarchy({ authority }: { authority: Authority }) {
  const issuers = authority.issuers ?? []
  const peers = issuers.filter(({ kind }) => kind === 'peer')
  const all = issuers.filter(({ kind }) => kind !== 'peer')
  const tops = all.filter(({ name, parent }) => parent === name || !all.some((other) => other.name === parent))
  return (
    <div className={classes.tree}>
      <Branches issuers={tops} all={all} />
      {peers.length > 0 && (
        <Text size="sm" c="dimmed" mt="md">
          No root covers a peer CA. It signs itself, and only the internode ports of its cluster trust it.
        </Text>
      )}
      <Branches issuers={peers} all={[]} />
    </div>
  )
}

function Branches({ issuers, all }: { issuers: Issuer[]; all: Issuer[] }) {
  if (issuers.length === 0) return null
  return (
    <ul>
      {issuers.map((issuer) => (
        <li key={issuer.name}>
          <IssuerBox issuer={issuer} all={all} />
          <Branches issuers={all.filter(({ name, parent }) => parent === issuer.name && name !== parent)} all={all} />
        </li>
      ))}
    </ul>
  )
}

const places = {
  hsm: { icon: Cpu, text: 'in an HSM' },
  vault: { icon: Vault, text: 'in Vault' },
  'sealed-by-hsm': { icon: Cpu, text: 'sealed by an HSM' },
  'sealed-by-vault': { icon: Vault, text: 'sealed by Vault' },
  state: { icon: KeyRound, text: 'encrypted on the controllers' },
}

function IssuerBox({ issuer, all }: { issuer: Issuer; all: Issuer[] }) {
  const successor = successorOf(issuer, all, useNow())
  const Icon = issuer.kind === 'issuing' ? Stamp : Landmark
  const keys = (issuer.keys ?? []).map(({ algorithm, place, shredded }) => ({
    icon: places[place].icon,
    text: `${algorithm} key ${shredded ? 'destroyed' : places[place].text}`,
  }))
  if (keys.length === 0) keys.push({ icon: Unplug, text: 'Key held outside CSM' })
  if (issuer.vaultParent) keys.push({ icon: Vault, text: `Signed by ${issuer.vaultParent}` })
  return (
    <div className={classes.box} data-state={successor ? 'replaced' : issuer.state}>
      <Group gap={8}>
        <Icon size={16} color="var(--link)" />
        <Text fw={600}>{titleOfIssuer(issuer)}</Text>
        {issuer.state !== 'active' && <Status state={issuer.state} />}
        {successor && <Status tone="idle">Replaced by {lastId(successor.name)}</Status>}
      </Group>
      <Text size="xs" mt={2}>
        {issuer.keys?.length ? commonName(issuer.subject) : null}
      </Text>
      <Note>
        {label(issuer.kind)} CA{issuer.region && ` for ${issuer.region}`} · expires <Time value={issuer.notAfter} />
      </Note>
      <div className={classes.keys}>
        {keys.map(({ icon: KeyIcon, text }) => (
          <Group key={text} gap={6} wrap="nowrap">
            <KeyIcon size={13} style={{ flex: 'none' }} />
            {text}
          </Group>
        ))}
      </div>
    </div>
  )
}
