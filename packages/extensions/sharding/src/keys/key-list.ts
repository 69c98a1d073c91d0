/** Lists the live keys of all hosts. */
import type { HearsayNode, MessagingError } from '@hearsay/node'
import { ShardingError } from '../errors.ts'
import { parseShard, requestName, SHARD_COUNT } from '../protocol.ts'
import type { Shards } from './shards.ts'

/** Key count at which no more shards are added to a response. */
const KEYS_PER_PAGE = 4096

type Page = readonly [keys: readonly string[], nextShard: number]

export function pageOfKeys({ all }: Shards, body: unknown): Page {
  const keys: string[] = []
  let next = parseShard(body)
  while (next < SHARD_COUNT && keys.length < KEYS_PER_PAGE)
    for (const { key } of all[next++]!.liveEntries()) keys.push(key)
  return [keys, next]
}

export async function listKeys(node: HearsayNode, { placement, settings, closed }: Shards): Promise<string[]> {
  if (closed.aborted) throw new ShardingError('CLOSED', 'the node is closed')
  const found = new Set<string>()
  const readHost = async (host: string): Promise<void> => {
    const options = { timeoutMs: settings.callTimeoutMs }
    try {
      for (let shard = 0; shard < SHARD_COUNT;) {
        const [keys, next] = await node.request<Page>(host, requestName(settings.name, 'keys'), shard, options)
        for (const key of keys) found.add(key)
        shard = Math.max(next, shard + 1)
      }
    } catch (cause) {
      const { code, message } = cause as MessagingError
      const reason = code === 'NO_HANDLER' ? 'it is starting' : message
      if (placement.hosts.includes(host))
        throw new ShardingError('UNAVAILABLE', `${host} did not list its keys of ${settings.name}: ${reason}`, {
          cause,
        })
    }
  }
  await Promise.all(placement.hosts.map(readHost))
  return [...found].sort()
}
