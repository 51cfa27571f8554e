import { open, realpath } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

const waitMs = 30_000
const pollMs = 50

type TryLock = (descriptor: number) => boolean

let tryLock: TryLock | undefined

/** Node has no file locks of its own. Without the add-on, overlapping renewals cost a second certificate. */
function loadTryLock(): TryLock {
  try {
    return createRequire(import.meta.url)('fs-native-extensions').tryLock
  } catch (error) {
    process.emitWarning(`csm-sdk renews certificates without a lock, because fs-native-extensions cannot be loaded: ${error}`)
    return () => true
  }
}

/**
 * Runs `work` while no other program renews the file. Like `csm app refresh` and the other SDKs, it takes a record lock on
 * .NAME.csm-lock beside the file.
 */
export async function withRenewalLock<T>(path: string, work: () => Promise<T>): Promise<T> {
  tryLock ??= loadTryLock()
  const target = await realpath(path).catch(() => path) // the file may not exist yet
  await using file = await open(join(dirname(target), `.${basename(target)}.csm-lock`), 'a+', 0o600)

  const deadline = performance.now() + waitMs
  while (!tryLock(file.fd)) {
    if (performance.now() > deadline) throw new Error(`another program is renewing ${path}`)
    await sleep(pollMs)
  }
  return await work() // without the await, the file would close before the work ends
}
