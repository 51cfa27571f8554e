import { Button, Stack } from '@mantine/core'
import { useEffect, useRef, useState } from 'react'
import { useSend } from '@/api/useSend'
import { type Field, Fields, type Values, valuesOf } from './Fields'
import { ProblemNotice } from './Notice'

interface Props {
  fields: Field[]
  submitLabel: string
  onSubmit: (values: Values) => Promise<unknown>
}

/** A form of the login and the account. Changes of resources use Action. */
export function Form({ fields, submitLabel, onSubmit }: Props) {
  const [typed, setTyped] = useState<Values>({})
  const values = valuesOf(fields, typed)
  const submit = useSend({ mutationFn: () => onSubmit(values) })
  const form = useRef<HTMLFormElement>(null)
  useEffect(() => form.current?.querySelector('input')?.focus(), [])
  return (
    <form
      ref={form}
      onSubmit={(event) => {
        event.preventDefault()
        submit.send()
      }}
    >
      <Stack>
        <Fields
          fields={fields}
          values={values}
          onChange={(key, value) => setTyped((old) => ({ ...old, [key]: value }))}
        />
        {submit.error && <ProblemNotice error={submit.error} />}
        <Button type="submit" loading={submit.isPending}>
          {submitLabel}
        </Button>
      </Stack>
    </form>
  )
}
