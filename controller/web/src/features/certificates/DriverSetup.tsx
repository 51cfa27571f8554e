import { SegmentedControl, Stack, Text } from '@mantine/core'
import { Download } from 'lucide-react'
import { useState } from 'react'
import { api, type Schemas, useList } from '@/api'
import { useFilters } from '@/app/location'
import { useHolds } from '@/session/permissions'
import { ancestor, lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { CodeBlock } from '@/ui/CodeBlock'
import { saveFile } from '@/ui/download'
import { Notice } from '@/ui/Notice'
import { Note, Section } from '@/ui/Page'
import { Time } from '@/ui/Time'
import type { Certificate } from './describe'
import { packDriverFiles } from './driverFiles'
import { type Driver, drivers } from './drivers'
import { OtherRoots } from './OtherRoots'

const storeCommands = `csm certificate export CERTIFICATE --format pkcs12 --key-file key.pem --out keystore.p12
csm certificate export CERTIFICATE --format truststore --out truststore.p12`

/** The files and the configuration with which a driver uses an application's certificate. */
export function DriverSetup({ certificate, owner }: { certificate: Certificate; owner?: string }) {
  const { name, uid } = certificate
  const tenant = ancestor(name, 'tenants')
  const [filters, setFilters] = useFilters()
  const id =
    filters.driver && Object.hasOwn(drivers, filters.driver) ? (filters.driver as keyof typeof drivers) : 'java'
  const driver: Driver = drivers[id]
  const [password, setPassword] = useState<string>()
  const keys = useList(api.listCertificateKeys, tenant, {
    query: { pageSize: 1000 },
    enabled: useHolds(tenant)(api.listCertificateKeys),
  })
  const key = keys.data?.find((candidate) => lastId(candidate.name) === certificate.keySha256)
  const available = key?.state === 'waiting' || key?.state === 'taken'

  async function save(taken?: Schemas['TakenKey']) {
    saveFile(`${uid.slice(0, 12)}-${id}.zip`, await packDriverFiles(name, taken))
    setPassword(taken?.keystorePassword)
  }

  const shared = { name, guard: owner, icon: Download, small: true, confirmLabel: 'Download' }
  return (
    <Section
      title="Use it in your driver"
      actions={
        <>
          <Action
            {...shared}
            operation={api.takeCertificateKey}
            label="Download with the key"
            primary
            hidden={!available}
            description="Only the first person to ask gets the private key. Soon afterwards the controller deletes it."
            body={() => ({ keystore: driver.keystore })}
            onDone={save}
            command={() => [
              'api',
              'POST',
              `/v1/${name}:takeKey`,
              ['-d', JSON.stringify({ keystore: driver.keystore })],
            ]}
          />
          <Action
            {...shared}
            operation={api.exportCertificate}
            label="Download the files"
            hidden={available}
            description="You get certificate.pem and ca.pem. The controller does not have the private key, so add your own key.pem."
            run={() => save()}
            command={() => ['certificate', 'export', uid.slice(0, 16), '--root']}
          />
        </>
      }
    >
      <Stack gap="sm">
        {key?.state === 'waiting' && (
          <Notice tone="busy" title="Your private key is ready">
            <Text>
              Choose your driver and download it. The controller deletes the key <Time value={key.expireTime} />.
            </Text>
          </Notice>
        )}
        <SegmentedControl
          size="xs"
          aria-label="Driver"
          value={id}
          onChange={(value) => setFilters({ driver: value })}
          data={Object.entries(drivers).map(([value, { label }]) => ({ value, label }))}
        />
        {driver.keystore && !available && !password && (
          <>
            <Note>Make the stores where your private key is:</Note>
            <CodeBlock code={storeCommands.replaceAll('CERTIFICATE', `${uid.slice(0, 16)} -T ${lastId(tenant)}`)} />
          </>
        )}
        <OtherRoots tenant={tenant} />
        <Note>Paste into {driver.place}:</Note>
        <CodeBlock code={driver.configuration(password ?? 'PASSWORD')} label="configuration" />
      </Stack>
    </Section>
  )
}
