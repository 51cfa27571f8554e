import { Autocomplete, ComboboxChevron, TagsInput } from '@mantine/core'
import { useState } from 'react'
import { splitLines } from '@/text/format'
import type { Field, Values } from './field'

interface Props {
  field: Field
  first: boolean
  error?: string
  value: string
  values: Values
  onChange: (value: string) => void
}

/** Offers what exists. It also takes other text, because a user may name what they may not list. */
export function Picker({ field, first, error, value, values, onChange }: Props) {
  const { label, description, placeholder, required, type, commas, pick = [] } = field
  // An open list covers the form's buttons, so the focus alone does not open it.
  const [opened, setOpened] = useState(false)
  const useNames = Array.isArray(pick) ? () => pick : pick
  const data = [...new Set(useNames(values))]
  const props = {
    label,
    description,
    required,
    error,
    data,
    limit: 50,
    rightSection: data.length > 0 && <ComboboxChevron size="sm" />,
    rightSectionPointerEvents: 'none' as const,
    openOnFocus: false,
    'data-autofocus': first || undefined,
  }
  if (type !== 'list') return <Autocomplete {...props} placeholder={placeholder} value={value} onChange={onChange} />
  const separators = commas ? [';'] : [';', ',', ' ']
  // The field splits at a typed separator, but not text that a phone's keyboard inserts at once.
  const join = (items: string[]) =>
    [...new Set(splitLines(items.join('\n').replace(new RegExp(separators.join('|'), 'g'), '\n')))].join('\n')
  return (
    <TagsInput
      {...props}
      placeholder={value ? undefined : placeholder}
      styles={{ inputField: { minWidth: 40 } }}
      dropdownOpened={opened}
      onDropdownOpen={() => setOpened(true)}
      onDropdownClose={() => setOpened(false)}
      onClick={() => setOpened(true)}
      onSearchChange={(search) => setOpened(!!search)}
      splitChars={separators}
      value={splitLines(value)}
      onChange={(items) => onChange(join(items))}
    />
  )
}
