import { queryOptions } from '@tanstack/react-query'
import { problemOf } from '@/api/problem'

/** Markdown texts by their paths in docs/, without ".md". */
export type Pages = Record<string, string>

export const pagesQuery = queryOptions({
  queryKey: ['manual'],
  refetchOnMount: false,
  queryFn: async (): Promise<Pages> => {
    const response = await fetch('/assets/manual/pages.json')
    if (!response.ok) throw await problemOf(response)
    return response.json()
  },
})

export function titleOf(text: string): string {
  return /^# (.*)/.exec(text)?.[1]?.replaceAll('`', '') ?? 'Manual'
}

/** Finds the pages that hold all words. Those with the words in their titles, and runbooks, come first. */
export function searchPages(pages: Pages, query: string) {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean)
  const hits = (text: string) => words.filter((word) => text.toLowerCase().includes(word)).length
  return Object.entries(pages)
    .filter(([, text]) => hits(text) === words.length)
    .map(([path, text]) => {
      const line = text
        .split('\n')
        .slice(1)
        .reduce((best, next) => (hits(next) > hits(best) ? next : best), '')
      const excerpt = line
        .replace(/\]\([^)]*\)|[[`*#]/g, '')
        .replaceAll('|', ' ')
        .trim()
      return {
        path,
        title: titleOf(text),
        excerpt,
        score: 2 * hits(titleOf(text)) + Number(path.startsWith('runbooks/')),
      }
    })
    .sort((a, b) => b.score - a.score)
}
