import { Stack, Text } from '@mantine/core'
import { api, call, type Schemas, useRead } from '@/api'
import { useCan } from '@/session/permissions'
import { shellQuote } from '@/text/command'
import { lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { CodeBlock } from '@/ui/CodeBlock'
import { Section } from '@/ui/Page'

const risk = 'If it may, a stolen copy can renew itself too, until you revoke it.'

function allowSelfRenewal(application: Schemas['Application']) {
  const { name, description, owners, dns, ips, uris, authority, templates } = application
  const body = { description, owners, dns, ips, uris, authority, templates, selfRenewal: true }
  return call(api.updateApplication, name, { body, headers: { 'If-Match': application.etag } })
}

/** The line that keeps a bundle's file renewed, or the way to allow that. */
export function SelfRenewal({ application: name, file }: { application: string; file: string }) {
  const application = useRead(api.getApplication, name, { enabled: useCan(api.getApplication, name) }).data
  const pin = useRead(api.getSystem).data?.caPin
  if (!application) return null

  const hook = `systemctl try-restart ${lastId(name)}`
  const words = ['csm', 'app', 'refresh', file, '--server', location.origin, '--ca-pin', pin ?? 'PIN', '--exec', hook]
  return (
    <Section
      title="Renewal"
      actions={
        <Action
          operation={api.updateApplication}
          name={name}
          small
          label="Allow self-renewal"
          description={`This applies to all files of ${lastId(name)}. ${risk}`}
          hidden={application.selfRenewal}
          run={() => allowSelfRenewal(application)}
          command={() => ['app', 'update', lastId(name), '--self-renewal']}
        />
      }
    >
      {application.selfRenewal ? (
        <Stack gap="xs">
          <Text>
            Keep this running on the application’s host. For a job that reads the file at each start, use --exec true.
          </Text>
          <CodeBlock label="renewal command" code={words.map(shellQuote).join(' ')} />
        </Stack>
      ) : (
        <Text>The file may not renew itself, so replace it before it expires.</Text>
      )}
    </Section>
  )
}
