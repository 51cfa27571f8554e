import { Grid, NativeSelect, PasswordInput, Textarea, TextInput } from '@mantine/core'
import { Problem } from '@/api'
import { capitalize } from '@/text/format'
import { FileField } from './form/FileField'
import type { Field, Values } from './form/field'
import { Picker } from './form/Picker'

export type { Field, Values }

function optionsOf(choices: NonNullable<Field['choices']>) {
  const pairs = Array.isArray(choices) ? choices.map((value) => [value, value] as const) : Object.entries(choices)
  return pairs.map(([value, label]) => ({ value, label }))
}

/** The values of the visible fields: what was typed, or else what each field starts with. */
export function valuesOf(fields: Field[], typed: Values): Values {
  const start = ({ initial, choices = [], required }: Field) => {
    const options = optionsOf(choices)
    return initial ?? (required && options.length > 1 ? undefined : options[0]?.value)
  }
  const all: Values = Object.fromEntries(fields.map((field) => [field.key, typed[field.key] ?? start(field)]))
  return Object.fromEntries(fields.filter(({ when }) => when?.(all) ?? true).map(({ key }) => [key, all[key]]))
}

interface Props {
  fields: Field[]
  values: Values
  mistakes?: Values
  onChange: (key: string, value: string) => void
}

export function Fields({ fields, values, mistakes, onChange }: Props) {
  if (fields.length === 0) return null
  return (
    <Grid>
      {fields
        .filter(({ key }) => key in values)
        .map((field, i) => (
          <Grid.Col key={field.key} span={{ base: 12, xs: field.half ? 6 : 12 }}>
            {field.input ? (
              field.input(values[field.key] ?? '', (value) => onChange(field.key, value), values)
            ) : (
              <FieldInput
                field={field}
                first={i === 0}
                error={mistakes?.[field.key]}
                values={values}
                value={values[field.key] ?? ''}
                onChange={(value) => onChange(field.key, value)}
              />
            )}
            {field.below?.(values)}
          </Grid.Col>
        ))}
    </Grid>
  )
}

interface InputProps {
  field: Field
  first: boolean
  error?: string
  values: Values
  value: string
  onChange: (value: string) => void
}

function FieldInput({ field, first, error, value, values, onChange }: InputProps) {
  const { label, description, placeholder, required, type, choices, autoComplete = 'off' } = field
  const props = {
    label,
    description,
    required,
    error,
    value,
    autoComplete,
    'data-autofocus': first || undefined,
    onChange: (event: { target: { value: string } }) => onChange(event.target.value),
  }
  if (choices) {
    const options = optionsOf(choices)
    // A draft may name a choice that is gone. The browser would then show the first one.
    if (options.some((option) => option.value === value)) return <NativeSelect {...props} data={options} />
    return <NativeSelect {...props} required value="" data={[{ value: '', label: 'Choose…' }, ...options]} />
  }
  if (type === 'list' || field.pick) return <Picker {...{ field, first, error, value, values, onChange }} />
  if (type === 'file') return <FileField {...{ field, error, value, onChange }} />
  if (type === 'password') return <PasswordInput {...props} />
  if (type === 'code') {
    const font = { fontFamily: 'var(--mantine-font-family-monospace)', fontSize: '0.79rem' }
    return (
      <Textarea
        {...props}
        placeholder={placeholder}
        rows={10}
        resize="vertical"
        spellCheck={false}
        styles={{ input: font }}
      />
    )
  }
  return <TextInput {...props} placeholder={placeholder} type={type} min={type && 0} />
}

/** The reasons with which the controller refuses to create a second resource of one name. */
const usedName = /^((authority|bundle|channel|cluster|gateway|review|scan|tenant|user)-)?exists$/

/** What a refusal says about the visible fields, by their keys. */
export function mistakesOf(error: unknown, fields: Field[], values: Values): Values {
  if (!(error instanceof Problem)) return {}
  if (usedName.test(error.reason)) {
    const name = ['id', 'username'].find((key) => key in values)
    if (name) return { [name]: capitalize(error.message) }
  }

  const wrong = fields.filter(({ key, member = key }) => key in values && error.fields[member])
  return Object.fromEntries(wrong.map(({ key, member = key }) => [key, capitalize(error.fields[member] ?? '')]))
}
