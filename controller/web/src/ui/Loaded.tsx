import { Skeleton, Stack } from '@mantine/core'
import type { ReactNode } from 'react'
import { Problem } from '@/api'
import { ProblemNotice } from './Notice'

interface Props<Data> {
  query: { data: Data | undefined; error: Error | null; refetch: () => unknown }
  children: (data: Data) => ReactNode
}

/** Shows a query's data, or its loading or error state. */
export function Loaded<Data>({ query: { data, error, refetch }, children }: Props<Data>) {
  const notice = error && <ProblemNotice error={error} onRetry={refetch} />
  if (data === undefined) return notice ?? <Skeletons />
  // Old data helps through an outage, but must go once the resource is deleted or forbidden.
  if (error && !(error instanceof Problem && error.temporary)) return notice
  return (
    <>
      {error && error.status !== 0 && notice}
      {children(data)}
    </>
  )
}

export function Skeletons() {
  return (
    <Stack gap="sm" py="xs" role="status" aria-label="Loading" aria-busy>
      <Skeleton height={16} width="35%" />
      <Skeleton height={16} />
      <Skeleton height={16} width="80%" />
    </Stack>
  )
}
