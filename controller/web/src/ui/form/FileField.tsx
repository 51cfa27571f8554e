import { TextInput } from '@mantine/core'
import classes from '../ui.module.css'
import type { Field } from './field'

const maxBytes = 1 << 20

/** Reads a text file in the browser. The action decides which parts of it to send. */
export function FileField({
  field,
  error,
  value,
  onChange,
  problemOf,
}: {
  field: Field
  error?: string
  value: string
  onChange: (value: string) => void
  /** Says what is wrong with the text. The browser then does not submit the form. */
  problemOf?: (text: string) => string | undefined
}) {
  async function read(input: HTMLInputElement) {
    const file = input.files?.[0]
    input.setCustomValidity('The file is still being read.')
    const text = file && file.size <= maxBytes ? await file.text().catch(() => '') : ''
    const problem = text ? problemOf?.(text) : 'The file is empty, unreadable, or larger than 1 MiB.'
    input.setCustomValidity((file && problem) ?? '')
    onChange(text)
  }
  return (
    <TextInput
      type="file"
      classNames={{ input: classes.file }}
      label={field.label}
      description={field.description}
      withAsterisk={field.required}
      error={(value && problemOf?.(value)) || error}
      required={field.required && !value}
      onChange={({ target }) => read(target)}
    />
  )
}
