import { Group } from '@mantine/core'
import { api, type Schemas, useRead } from '@/api'
import { useFilters, useScreenName, useTenant } from '@/app/location'
import { ancestor, lastId } from '@/text/names'
import { Actor } from '@/ui/Actor'
import { CodeBlock } from '@/ui/CodeBlock'
import { Diff } from '@/ui/Diff'
import { ChoiceFilter } from '@/ui/FilterBar'
import { Loaded } from '@/ui/Loaded'
import { Notice } from '@/ui/Notice'
import { Note, Page, Section, SideBySide } from '@/ui/Page'
import { Time } from '@/ui/Time'
import { Timeline, TimelineItem } from '@/ui/Timeline'
import { kinds, SetRule } from './SetRule'

type Version = Schemas['RuleVersion']

export default function RuleScreen() {
  const name = useScreenName()
  const tenant = useTenant()
  const kind = ancestor(name, 'policies') ? 'policy' : 'template'
  const query = useRead<'getPolicy' | 'getTemplate'>(kind === 'policy' ? api.getPolicy : api.getTemplate, name)
  const current = query.data
  const editable = !!current && current.version > 0
  const history = useRead<'listPolicyVersions' | 'listTemplateVersions'>(kinds[kind].versions, name, {
    follows: [name],
    enabled: editable,
  })
  const versions = (history.data?.items ?? []).toSorted((a, b) => b.version - a.version)
  return (
    <Page
      title={lastId(name)}
      parent={{ label: 'Templates and policies', name: `${tenant}/rules` }}
      description={
        current && (editable ? `Version ${current.version} of this ${kind} applies.` : `A built-in ${kind}.`)
      }
      actions={editable && <SetRule kind={kind} tenant={tenant} current={{ id: lastId(name), version: current }} />}
    >
      <Loaded query={query}>
        {({ text, warning }) => (
          <SideBySide
            main={
              <>
                {warning && <Notice tone="warn" title={warning} />}
                <Section title="Current text">
                  <CodeBlock code={text.trimEnd()} label="text" />
                </Section>
                {versions.length > 1 && <Comparison versions={versions} />}
              </>
            }
            side={
              editable && (
                <Section title="Versions">
                  <Loaded query={history}>{() => <History versions={versions} />}</Loaded>
                </Section>
              )
            }
          />
        )}
      </Loaded>
    </Page>
  )
}

function Comparison({ versions }: { versions: Version[] }) {
  const [{ from, to }] = useFilters()
  const find = (wanted: string | undefined, fallback: number) =>
    versions.find(({ version }) => `${version}` === wanted) ?? versions[fallback]
  const choices = (fallback: number) =>
    Object.fromEntries(versions.map(({ version }, i) => [i === fallback ? '' : version, `Version ${version}`]))
  return (
    <Section
      title="Difference"
      actions={
        <Group gap="xs">
          <ChoiceFilter param="from" label="Older version" choices={choices(1)} />
          to
          <ChoiceFilter param="to" label="Newer version" choices={choices(0)} />
        </Group>
      }
    >
      <Diff before={find(from, 1)?.text ?? ''} after={find(to, 0)?.text ?? ''} />
    </Section>
  )
}

function History({ versions }: { versions: Version[] }) {
  return (
    <Timeline label="Versions">
      {versions.map(({ version, reason, actor, createTime }, i) => (
        <TimelineItem key={version} tone={i === 0 ? 'ok' : 'idle'}>
          Version {version}
          {reason && `: ${reason}`}
          <Note>
            <Actor actor={actor} />, <Time value={createTime} />
          </Note>
        </TimelineItem>
      ))}
    </Timeline>
  )
}
