/** Lists the keys of all members, a page at a time. */
import { fnv1a32, type ReplicaRpc } from '@hearsay/ring'
import { LIST_PAGE_KEYS, type Protocol } from '../protocol.ts'

/** The order of the pages. */
const compareKeys = (a: string, b: string): number =>
  fnv1a32(a) - fnv1a32(b) || Buffer.compare(Buffer.from(a), Buffer.from(b))

/**
 * Yields every key that has a value throughout, once. It also yields keys that are gone, since a replica may be behind,
 * so the caller has to read each.
 */
export async function* listKeys(
  list: ReplicaRpc<Protocol['list']>,
  signal: AbortSignal | undefined,
): AsyncGenerator<readonly string[]> {
  for (let after: string | null = null; ;) {
    const pages: readonly (readonly string[])[] = await list.all({ after }, { signal })
    // Beyond the end of a full page, its member has further keys.
    const [end] = pages.flatMap((page) => page[LIST_PAGE_KEYS - 1] ?? []).sort(compareKeys)
    yield [...new Set(pages.flat())].filter((key) => end === undefined || compareKeys(key, end) <= 0)
    if (end === undefined) return
    after = end
  }
}
