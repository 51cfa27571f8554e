import { Plus, Upload } from 'lucide-react'
import { api, useRead } from '@/api'
import { useCan } from '@/session/permissions'
import { splitList } from '@/text/format'
import { ancestor, lastId } from '@/text/names'
import { onlyCertificates, pemBlocks } from '@/text/pem'
import { Action, optionalReasonField } from '@/ui/Action'
import { announce } from '@/ui/Announcements'
import type { Field } from '@/ui/Fields'
import { useRegions } from '@/ui/pick'

export const nameField: Field = { key: 'id', label: 'Name', placeholder: 'main', required: true, half: true }
export const chainField: Field = {
  key: 'chain',
  label: 'Certificates (PEM)',
  type: 'file',
  description: 'The CA’s certificate, and all above it',
  required: true,
}
const protections = { any: 'Encrypted on the controllers', hsm: 'In an HSM', vault: 'In Vault' }

/** The regions with controllers. A tenant that is bound to some has only those. */
function useTenantRegions(tenant: string): string[] {
  const bound = useRead(api.getTenant, tenant, { enabled: useCan(api.getTenant, tenant) }).data?.regions
  const all = useRegions()
  return bound?.length ? bound : all
}

export function useRegionField(tenant: string): Field {
  const regions = useTenantRegions(tenant)
  return {
    key: 'region',
    label: 'Region',
    pick: regions,
    initial: regions.length === 1 ? regions[0] : undefined,
    required: true,
    half: true,
  }
}

export function showWarnings({ warnings }: { warnings?: string[] | null }) {
  for (const warning of warnings ?? []) announce(warning, 'warn')
}

export function CreateAuthority({ tenant, small }: { tenant: string; small?: boolean }) {
  const regions = useTenantRegions(tenant)
  return (
    <Action
      operation={api.createAuthority}
      name={tenant}
      label="Create an authority"
      confirmLabel="Create"
      icon={Plus}
      primary={!small}
      small={small}
      description="CSM makes a root, and an issuing CA for each region. For a root that stays offline, see docs/guides/ceremony.md"
      fields={[
        nameField,
        {
          key: 'regions',
          label: 'Regions',
          type: 'list',
          pick: regions,
          initial: regions.join('\n'),
          required: true,
          half: true,
        },
        { key: 'keyProtection', label: 'Keys', choices: protections, half: true },
        { key: 'algorithm', label: 'Algorithm', choices: ['P-384', 'P-521', 'RSA-4096'], half: true },
        {
          key: 'signatures',
          label: 'Signatures',
          choices: { '': 'Also post-quantum, where possible', classical: 'Classical only' },
        },
      ]}
      body={({ id = '', regions, keyProtection, algorithm, signatures }) => ({
        id,
        regions: splitList(regions),
        algorithm,
        keyProtection: keyProtection as keyof typeof protections,
        signatures: signatures ? ('classical' as const) : undefined,
      })}
      command={({ id = 'NAME', regions, keyProtection, algorithm, signatures }) => [
        'ca',
        'create',
        id,
        ['--region', splitList(regions).join(',')],
        ['--key-protection', keyProtection],
        ['--algorithm', algorithm],
        ['--signatures', signatures],
      ]}
      onDone={showWarnings}
    />
  )
}

export function ImportAuthority({ tenant }: { tenant: string }) {
  return (
    <Action
      operation={api.importAuthority}
      name={tenant}
      nameOf={({ id }) => `${tenant}/authorities/${id}`}
      label="Import"
      title="Import a CA with its key"
      icon={Upload}
      description="CSM signs with this CA from now on, so nodes and clients keep their trust. It seals the key, and never shows it again."
      fields={[
        nameField,
        useRegionField(tenant),
        chainField,
        {
          key: 'key',
          label: 'Private key (PEM)',
          type: 'file',
          description: 'PKCS#8, without a password',
          required: true,
        },
        {
          key: 'crl',
          label: 'Newest revocation list (PEM)',
          type: 'file',
          description: 'Without it, the lists of CSM lack what this CA has revoked',
        },
        optionalReasonField,
      ]}
      body={({ region, chain, key, crl, reason }) => ({
        region,
        reason,
        chain: onlyCertificates(chain),
        key: pemBlocks(key, 'PRIVATE KEY')[0],
        crl: crl ? pemBlocks(crl, 'X509 CRL')[0] : undefined,
      })}
      command={({ id = 'NAME', region, crl, reason }) => [
        'ca',
        'import',
        id,
        ['--key-file', 'ca.key'],
        ['--chain', 'ca.pem'],
        ['--region', region],
        ['--crl', crl && 'ca.crl'],
        ['--reason', reason],
      ]}
      onDone={showWarnings}
    />
  )
}

export function AddIssuer({ authority }: { authority: string }) {
  return (
    <Action
      operation={api.createIssuer}
      name={authority}
      label="Add an issuing CA"
      icon={Plus}
      small
      fields={[useRegionField(ancestor(authority, 'tenants'))]}
      body={({ region = '' }) => ({ region })}
      command={({ region }) => ['ca', 'create-issuer', lastId(authority), ['--region', region]]}
      doneText="Added the issuing CA"
      onDone={showWarnings}
    />
  )
}
