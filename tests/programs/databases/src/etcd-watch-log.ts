/** Records what a watch of `@hearsay/etcd` yields, as lines that are easy to compare. */
import type { Entry, EtcdClient, Keys } from '@hearsay/etcd'

export const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString()
export const pairOf = ({ key, value }: Entry): string => `${textOf(key)}=${textOf(value)}`

/** The returned array grows until the client is closed. */
export function watchLog(client: EtcdClient, keys: Keys): readonly string[] {
  const lines: string[] = []
  const follow = async (): Promise<void> => {
    for await (const update of client.watch(keys)) {
      if (update.type === 'snapshot') lines.push(`snapshot [${update.entries.map(pairOf)}]`)
      else if (update.type === 'unavailable') lines.push(update.error.code)
      else if (update.changes.length === 0) lines.push('recovered')
      else for (const { type, entry } of update.changes) lines.push(`${type} ${pairOf(entry)}`)
    }
  }
  follow().catch((error) => lines.push(`threw ${error.code}`))
  return lines
}
