import { Ban } from 'lucide-react'
import { api } from '@/api'
import { Action, optionalReasonField } from '@/ui/Action'
import { BulkAction } from '@/ui/BulkAction'
import { useIssuers } from '@/ui/pick'
import { type Certificate, titleOf } from './describe'

// The reasons of RFC 5280, section 5.3.1, that fit a leaf.
const causes = {
  superseded: 'It was replaced',
  cessationOfOperation: 'It is no longer used',
  keyCompromise: 'Its private key is compromised',
  affiliationChanged: 'Its names or its owner have changed',
  privilegeWithdrawn: 'Its holder has lost access',
  unspecified: 'Another cause',
}

export function Revoke({ certificate, owner, small }: { certificate: Certificate; owner?: string; small?: boolean }) {
  return (
    <Action
      operation={api.revokeCertificate}
      name={certificate.name}
      guard={owner}
      label="Revoke"
      icon={Ban}
      danger
      small={small}
      hidden={certificate.state !== 'active'}
      title={`Revoke ${titleOf(certificate)}`}
      doneText={`Revoked ${titleOf(certificate)}`}
      knownAs={titleOf(certificate)}
      description="The plan shows what the revocation does, and what it does not do."
      fields={[{ key: 'cause', label: 'Cause', choices: causes }, optionalReasonField]}
      body={({ cause }) => ({ reason: cause })}
      command={({ cause, reason }) => [
        'certificate',
        'revoke',
        certificate.uid.slice(0, 16),
        ['--why', cause],
        ['--reason', reason],
      ]}
    />
  )
}

export function RevokeSerial({ tenant }: { tenant: string }) {
  return (
    <Action
      operation={api.revokeSerials}
      name={tenant}
      label="Add to revocation list"
      icon={Ban}
      danger
      description="Revokes a certificate that is not listed here, such as one that is newer than a restored backup."
      fields={[
        { key: 'issuer', label: 'Issuer', pick: useIssuers, placeholder: 'main/eu-west-1', required: true },
        { key: 'serial', label: 'Serial number', placeholder: '0x5f3a9c', required: true },
        { key: 'cause', label: 'Cause', choices: causes },
        optionalReasonField,
      ]}
      body={({ issuer, serial, cause }) => ({ revocations: [{ issuer, serial, reason: cause }] })}
      command={({ issuer, serial, cause, reason }) => [
        'certificate',
        'revoke',
        serial || 'SERIAL',
        ['--issuer', issuer],
        ['--why', cause],
        ['--reason', reason],
      ]}
    />
  )
}

export function RevokeAll({ certificates }: { certificates: Certificate[] }) {
  const targets = certificates
    .filter(({ state }) => state === 'active')
    .map((certificate) => ({
      name: certificate.name,
      title: titleOf(certificate),
      guard: certificate.node || certificate.application,
    }))
  return (
    <BulkAction
      operation={api.revokeCertificate}
      label="Revoke all"
      noun="certificate"
      danger
      targets={targets}
      fields={[{ key: 'cause', label: 'Cause', choices: causes }, optionalReasonField]}
      body={({ cause }) => ({ reason: cause })}
    />
  )
}
