import { api, useList } from '@/api'
import { useHolds } from '@/session/permissions'
import { lastId } from '@/text/names'
import { CodeBlock } from '@/ui/CodeBlock'
import { Note } from '@/ui/Page'

/** A certificate is for no particular cluster, so its files cannot hold the root of a CA that signs for CQL ports. */
export function OtherRoots({ tenant }: { tenant: string }) {
  const authorities = useList(api.listAuthorities, tenant, {
    whole: true,
    enabled: useHolds(tenant)(api.listAuthorities),
  })
  const others = authorities.data?.filter(({ noKey }) => noKey).map(({ name }) => lastId(name)) ?? []
  if (others.length === 0) return null
  return (
    <>
      <Note>
        If your company’s CA signs for the cluster, add its root to what the driver trusts. A bundle has it already.
      </Note>
      <CodeBlock
        code={others.map((id) => `csm ca export ${id} -T ${lastId(tenant)} --out ${id}-root.pem`).join('\n')}
      />
    </>
  )
}
