import { Text } from '@mantine/core'
import { api, download, type Schemas, useList } from '@/api'
import { useCan } from '@/session/permissions'
import { ancestor, lastId } from '@/text/names'
import { onlyCertificates } from '@/text/pem'
import { Action } from '@/ui/Action'
import { DataTable } from '@/ui/DataTable'
import { saveFile } from '@/ui/download'
import { Section } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { chainField, nameField, showWarnings, useRegionField } from './CreateAuthority'

type Request = Schemas['IssuerRequest']

const authorityOf = ({ name }: Request) => ancestor(name, 'authorities')

/** The two steps to an issuing CA under a root whose key stays outside CSM. */
export function ExternalRoot({ tenant }: { tenant: string }) {
  const region = useRegionField(tenant)
  const enabled = useCan(api.requestIssuer, tenant)
  const requests = useList(api.listIssuerRequests, tenant, { whole: true, follows: [`${tenant}/authorities`], enabled })
  if (!enabled) return null

  const waiting = requests.data ?? []
  return (
    <Section
      title="Under your company’s root"
      actions={
        <>
          <Action
            operation={api.requestIssuer}
            name={tenant}
            label="Make a request"
            small
            fields={[nameField, region]}
            doneText="Saved the signing request"
            run={async ({ id, region = '' }) =>
              saveFile(
                `${id}.csr`,
                await download(api.requestIssuer, `${tenant}/authorities/${id}`, { body: { region } }),
              )
            }
            command={({ id = 'NAME', region }) => ['ca', 'csr', id, ['--region', region]]}
          />
          <InstallAnswer tenant={tenant} waiting={[...new Set(waiting.map(authorityOf).map(lastId))]} />
        </>
      }
    >
      <Text c="dimmed" mb={waiting.length > 0 ? 'md' : 0}>
        CSM makes the key of an issuing CA. Have your root sign the request, then install the certificate.
      </Text>
      {waiting.length > 0 && (
        <DataTable
          label="Requests that wait for an answer"
          rows={waiting}
          columns={{
            'Waits for its answer': (request) => lastId(authorityOf(request)),
            Region: ({ region }) => region,
            Requested: ({ createTime }) => <Time value={createTime} />,
          }}
        />
      )}
    </Section>
  )
}

/** It also takes the renewed certificate of an issuing CA, for which no request waits. */
function InstallAnswer({ tenant, waiting }: { tenant: string; waiting: string[] }) {
  const initial = waiting.length === 1 ? waiting[0] : undefined
  return (
    <Action
      operation={api.installIssuer}
      name={tenant}
      nameOf={({ id }) => `${tenant}/authorities/${id}`}
      label="Install the answer"
      small
      primary={waiting.length > 0}
      fields={[{ ...nameField, description: 'As in the request', pick: waiting, initial }, chainField]}
      body={({ chain }) => ({ chain: onlyCertificates(chain) })}
      command={({ id = 'NAME' }) => ['ca', 'install', id, ['--chain', 'chain.pem']]}
      onDone={showWarnings}
    />
  )
}
