import { TextInput } from '@mantine/core'
import classes from '../ui.module.css'
import type { Field } from './field'

const maxBytes = 1 << 20

/** Reads a text file in the browser. The action decides which parts of it to send. */
export function FileField({
  field,
  value,
  onChange,
}: {
  field: Field
  value: string
  onChange: (value: string) => void
}) {
  async function read(input: HTMLInputElement) {
    const file = input.files?.[0]
    const text = file && file.size <= maxBytes ? await file.text().catch(() => '') : ''
    input.setCustomValidity(file && !text ? 'The file is empty, unreadable, or larger than 1 MiB.' : '')
    onChange(text)
  }
  return (
    <TextInput
      type="file"
      classNames={{ input: classes.file }}
      label={field.label}
      description={field.description}
      withAsterisk={field.required}
      required={field.required && !value}
      onChange={({ target }) => read(target)}
    />
  )
}
