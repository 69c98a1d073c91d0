/** Gathers the writes of concurrent saves, so that one commit covers many keys. */
import { Fifo, nodeClock } from '@hearsay/runtime/internal'

/** Maximum number of rows that the ready-made storage commits together. */
export const MAX_GROUP_ROWS = 256
/** Maximum size of the states that the ready-made storage commits together. A larger state is committed alone. */
export const MAX_GROUP_BYTES = 1024 * 1024
/** Time for which writes wait for the previous commit, which may be blocked by a lock or a silent connection. */
const MAX_WAIT_MS = 10

/**
 * Returns a function that passes a write to `commit`, together with those that arrive during the previous commit. It
 * resolves with the result for the whole group.
 */
export function groupCommits<Write extends { readonly state: Uint8Array }, Result>(
  commit: (group: readonly Write[]) => Promise<Result>,
): (write: Write) => Promise<Result> {
  const waiting = new Fifo<readonly [Write, (result: Promise<Result>) => void]>()
  let latest: Promise<Result> | undefined
  let disarm: (() => void) | undefined

  function flush(): void {
    disarm?.()
    disarm = undefined
    while (waiting.length > 0) {
      const group = [waiting.shift()!]
      for (let bytes = group[0]![0].state.length; waiting.first && group.length < MAX_GROUP_ROWS;) {
        bytes += waiting.first[0].state.length
        if (bytes > MAX_GROUP_BYTES) break
        group.push(waiting.shift()!)
      }
      const result = commit(group.map(([write]) => write))
      const ended = (): void => {
        if (latest !== result) return
        latest = undefined
        flush()
      }
      latest = result
      result.then(ended, ended)
      for (const [, resolve] of group) resolve(result)
    }
  }

  return (write) =>
    new Promise((resolve) => {
      waiting.push([write, resolve])
      if (waiting.length > 1) return
      if (latest) disarm = nodeClock.arm(MAX_WAIT_MS, flush)
      else queueMicrotask(flush)
    })
}
