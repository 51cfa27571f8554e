import { Note } from '@/ui/Page'
import { Time } from '@/ui/Time'

/** The source of evidence, and when it last confirmed the evidence. */
export function Observed({ source, observeTime }: { source?: string; observeTime?: string }) {
  if (!source) return null
  return (
    <Note>
      Source: {source}
      {observeTime && (
        <>
          , <Time value={observeTime} />
        </>
      )}
    </Note>
  )
}
