import { Checkbox } from '@mantine/core'

interface Props {
  label: string
  /** Whether each of the items that it stands for is chosen. */
  of: boolean[]
  onChange: (on: boolean) => void
}

/** A check box for one item or for a group. */
export function Tick({ label, of, onChange }: Props) {
  const [some, all] = [of.includes(true), !of.includes(false)]
  return (
    <Checkbox
      size="xs"
      radius="sm"
      styles={{ input: { borderColor: 'var(--muted)' } }}
      aria-label={label}
      checked={some && all}
      indeterminate={some && !all}
      onChange={() => onChange(!all)}
    />
  )
}
