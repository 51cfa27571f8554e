import { type UseMutationOptions, useMutation } from '@tanstack/react-query'
import { useRef } from 'react'

interface Options<Result, Input> extends UseMutationOptions<Result, Error, Input> {
  /** Nothing is sent after the first success. A dialog still takes clicks while it fades out. */
  once?: boolean
}

/** A request that a user starts. A button is disabled only by the next render, so `send` itself ignores a second click. */
export function useSend<Result, Input = void>({ once, ...options }: Options<Result, Input>) {
  const { mutate: _, mutateAsync, ...state } = useMutation(options)
  const isLocked = useRef(false)

  function send(input: Input) {
    if (isLocked.current) return
    isLocked.current = true
    mutateAsync(input).then(
      () => (isLocked.current = !!once),
      () => (isLocked.current = false),
    )
  }
  return { ...state, send }
}
