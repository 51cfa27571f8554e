import { Box, Loader, Modal, TextInput } from '@mantine/core'
import { useDisclosure, useHotkeys } from '@mantine/hooks'
import { Link, useNavigate } from '@tanstack/react-router'
import { SearchIcon } from 'lucide-react'
import { type KeyboardEvent, useId, useState } from 'react'
import { useTenants } from '@/session/tenants'
import { Note } from '@/ui/Page'
import classes from './Search.module.css'
import { useSearchResults } from './useSearchResults'

const shortcut = navigator.userAgent.includes('Mac') ? '⌘K' : 'Ctrl K'

/** The search of the header, which Ctrl-K opens on every screen. */
export function Search() {
  const [opened, { open, close }] = useDisclosure()
  useHotkeys([['mod+K', open]], [])
  return (
    <>
      <button
        type="button"
        className={classes.trigger}
        aria-label={`Search ${shortcut}`}
        aria-keyshortcuts="Control+K Meta+K"
        onClick={open}
      >
        <SearchIcon size={16} />
        <Box component="span" visibleFrom="md" w={130} ta="left">
          Search
        </Box>{' '}
        <Box component="kbd" visibleFrom="md">
          {shortcut}
        </Box>
      </button>
      <Modal opened={opened} onClose={close} title="Search" zIndex={250} transitionProps={{ duration: 0 }}>
        <Results onChoose={close} />
      </Modal>
    </>
  )
}

function Results({ onChoose }: { onChoose: () => void }) {
  const id = useId()
  const navigate = useNavigate()
  const { current, all } = useTenants()
  const [text, setText] = useState('')
  const [position, setPosition] = useState(0)
  const { results, busy, incomplete } = useSearchResults(text.trim())
  const active = Math.min(position, results.length - 1)

  function onKeyDown(event: KeyboardEvent) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
    const chosen = results[active]
    if (step) {
      event.preventDefault()
      const next = (active + step + results.length) % results.length
      setPosition(next)
      document.getElementById(`${id}-${next}`)?.scrollIntoView({ block: 'nearest' })
    } else if (event.key === 'Enter' && chosen && !(busy && chosen.kind === 'Search')) {
      event.preventDefault()
      onChoose()
      void navigate({ to: chosen.to, search: chosen.search })
    }
  }

  return (
    <>
      <TextInput
        data-autofocus
        role="combobox"
        aria-label="Search"
        aria-expanded
        aria-controls={id}
        aria-activedescendant={`${id}-${active}`}
        placeholder="Clusters, nodes, applications, certificates, people and pages"
        autoComplete="off"
        maxLength={200}
        leftSection={busy ? <Loader size={14} /> : <SearchIcon size={16} />}
        value={text}
        onKeyDown={onKeyDown}
        onChange={({ target }) => {
          setText(target.value)
          setPosition(0)
        }}
      />
      <div id={id} role="listbox" aria-label="Results" aria-busy={busy} className={classes.results}>
        {results.map(({ kind, title, detail, to, search }, i) => (
          <Link
            key={kind + to + title}
            id={`${id}-${i}`}
            to={to}
            search={search}
            role="option"
            aria-selected={i === active}
            tabIndex={-1}
            onClick={onChoose}
          >
            <span>
              {title} <small>{detail}</small>
            </span>
            <small>{kind}</small>
          </Link>
        ))}
      </div>
      {all.length > 1 && <Note>This searches the tenant {current}. Type another tenant’s name to go there.</Note>}
      {incomplete.length > 0 && <Note>Not all {incomplete.join(', ')} could be searched.</Note>}
    </>
  )
}
