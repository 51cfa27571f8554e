import { Box, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { SearchX } from 'lucide-react'
import { useFilters, useScreenName } from '@/app/location'
import { Empty } from '@/ui/Empty'
import { SearchFilter } from '@/ui/FilterBar'
import { Loaded } from '@/ui/Loaded'
import { Page, Section } from '@/ui/Page'
import { Article } from './Article'
import { type Pages, pagesQuery, searchPages, titleOf } from './pages'

export default function ManualScreen() {
  const path = useScreenName().replace(/^manual\/?/, '') || 'README'
  const [{ q }] = useFilters()
  const pages = useQuery(pagesQuery)
  const text = pages.data && Object.hasOwn(pages.data, path) ? pages.data[path] : undefined
  return (
    <Box maw={900}>
      <Page
        title={q ? 'Search the manual' : titleOf(text ?? '')}
        parent={path === 'README' ? undefined : { label: 'Manual', name: 'manual' }}
        actions={<SearchFilter label="Search the manual" />}
      >
        <Section>
          <Loaded query={pages}>
            {(all) => {
              if (q) return <Results pages={all} query={q} />
              return text ? (
                <Article path={path} text={text} />
              ) : (
                <Empty icon={SearchX} title="The manual has no such page" />
              )
            }}
          </Loaded>
        </Section>
      </Page>
    </Box>
  )
}

function Results({ pages, query }: { pages: Pages; query: string }) {
  const results = searchPages(pages, query)
  if (results.length === 0) {
    return (
      <Empty icon={SearchX} title={`No page mentions “${query}”`}>
        <Link to="/manual/runbooks/README">Find a runbook by its symptom</Link>
      </Empty>
    )
  }
  return (
    <Stack>
      {results.map(({ path, title, excerpt }) => (
        <div key={path}>
          <Link to={`/manual/${path}`}>
            <b>{title}</b>
          </Link>
          <Text c="dimmed" lineClamp={2}>
            {excerpt}
          </Text>
        </div>
      ))}
    </Stack>
  )
}
