import { Stack, Text } from '@mantine/core'
import { api, call, type Schemas, useRead } from '@/api'
import { useCan } from '@/session/permissions'
import { someOf } from '@/text/format'
import { Action } from '@/ui/Action'
import { CodeBlock } from '@/ui/CodeBlock'
import type { Field, Values } from '@/ui/Fields'
import { Findings } from '@/ui/Notice'
import { useCluster } from './cluster'

const example = 'roles:\n  - name: shop_reader\n    grants:\n      - {keyspace: shop, permissions: [SELECT]}\n'

function fileField(applied: string | undefined): Field {
  const field = { key: 'file', label: 'Roles file (YAML)', type: 'code' } as const
  if (applied === undefined) return { ...field, description: 'Leave it empty to apply the last file again' }
  return applied.trim() === 'roles: []'
    ? { ...field, initial: example, description: 'An example. To take over the cluster’s roles, paste their export.' }
    : { ...field, initial: applied, description: 'The file that was last applied. Apply it unchanged to undo drift.' }
}

const bodyOf = ({ file }: Values) => ({ file: file?.trim() ? file : undefined })
const findings = (messages: string[] | null | undefined) => messages?.map((message) => ({ message }))

export const asScript = (statements: string[]) => statements.map((statement) => `${statement};`).join('\n')

function Difference({ plan }: { plan: Schemas['DatabasePlan'] }) {
  const statements = (plan.statements ?? []).map(({ statement }) => statement)
  return (
    <>
      <Findings findings={findings(plan.losses)} tone="bad" />
      <Findings findings={findings(plan.massRemovals)} tone="bad" />
      <Findings findings={findings(plan.warnings)} />
      {statements.length > 0 ? (
        <CodeBlock code={asScript(statements)} label="statements" />
      ) : (
        <Text>No statements.</Text>
      )}
      {!!plan.adopted?.length && <Text>CSM takes over {someOf(plan.adopted, 20)}.</Text>}
      <Findings findings={findings(plan.records)} tone="idle" />
      {plan.needs && (
        <>
          <Text>CSM needs these grants from a superuser:</Text>
          <CodeBlock code={asScript(plan.needs)} label="grants" />
        </>
      )}
    </>
  )
}

export function ApplyRoles() {
  const cluster = useCluster()
  const applied = useRead(api.exportDatabase, cluster.name, {
    query: { applied: true },
    follows: [`${cluster.name}/databaseRoles`],
    enabled: useCan(api.exportDatabase, cluster.name),
  })
  return (
    <Action
      operation={api.applyDatabase}
      name={cluster.name}
      label="Apply roles"
      primary
      description="A role that the last file declared and this one lacks is dropped. You see the statements first."
      hidden={applied.isLoading}
      fields={[fileField(applied.data?.file)]}
      // The plan's hash covers the declared roles, so the request needs no ETag.
      edits={{}}
      plan={(values) => call(api.planDatabase, cluster.name, { body: bodyOf(values) })}
      showPlan={(plan) => <Difference plan={plan} />}
      body={bodyOf}
      command={(values) => cluster.command('apply', ['-f', bodyOf(values).file && 'roles.yaml'])}
    />
  )
}

export function RolesFile({ file }: { file: string }) {
  return (
    <>
      <Text>Copy it, check it, and paste it into “Apply roles”.</Text>
      <Stack mah="55dvh" style={{ overflowY: 'auto' }}>
        <CodeBlock code={file} label="roles file" />
      </Stack>
    </>
  )
}

export function ExportRoles() {
  const cluster = useCluster()
  return (
    <Action
      operation={api.exportDatabase}
      name={cluster.name}
      label="Export"
      title="Export the roles"
      description="You get the cluster’s present roles as a roles file."
      command={() => cluster.command('export')}
      showResult={({ file }) => <RolesFile file={file} />}
    />
  )
}
