/** `/api/v1/kv/{key}/watch`: a value and its changes as server-sent events. */
import type { KvChange, KvEntry } from '@hearsay/kv'
import type { AdminNode } from '../admin-node.ts'
import type { ServerEvent } from '../http/event-stream.ts'
import { EncodedJson, objectText } from '../http/json-text.ts'
import { valueText } from './value-text.ts'

/** Maximum size of a value, as JSON, that a watch repeats with each change. A register's change is its value. */
export const MAX_REPEATED_VALUE_BYTES = 64 * 1024

/**
 * Takes the place of a value that is too large to repeat. A client that expects an object fails on a string, whereas it
 * could take a missing field for an empty value.
 */
const OMITTED = JSON.stringify('omitted: the value is too large to repeat; apply the change, or GET the key')

/**
 * Streams the current value, unless `lastEventId` matches its version, and then every change. For a slow client,
 * several changes are coalesced into one event.
 */
export function watchValue(
  node: AdminNode,
  key: string,
  lastEventId: string | null,
  signal: AbortSignal,
): AsyncIterable<ServerEvent> {
  // Watching starts before reading, so that no change between the two is missed.
  return valueThenChanges(node, key, lastEventId, node.kv.watch(key, { signal, prefix: false }))
}

async function* valueThenChanges(
  node: AdminNode,
  key: string,
  lastEventId: string | null,
  changes: AsyncIterable<KvChange>,
): AsyncGenerator<ServerEvent> {
  const entry = node.kv.entry(key)
  if (entry && lastEventId !== idOf(node, entry.version)) yield valueEvent(node, entry)
  // The value that a resuming client has may have expired or been purged since.
  if (!entry && lastEventId !== null && lastEventId !== idOf(node, 0))
    yield { event: 'value', id: idOf(node, 0), data: { key, codec: null, version: 0, deleted: true, value: null } }
  // A value that was too large once is not measured again, because that cost would grow with the value.
  let isTooLarge = false
  for await (const { codecId, version, deleted, origin, change, value } of changes) {
    // Skip a change that the initial value already included.
    if (version <= (entry?.version ?? 0)) continue
    const type = node.kv.type(codecId)
    const textOf = (state: unknown) => (type ? valueText(type, state) : ['null'])
    const isRegister = codecId === 'hearsay.register'
    if (!isRegister && !isTooLarge)
      isTooLarge = (await EncodedJson.of(textOf(value), MAX_REPEATED_VALUE_BYTES)).sizeBytes > MAX_REPEATED_VALUE_BYTES
    const states = { change: textOf(change), value: isTooLarge && !isRegister ? [OMITTED] : textOf(value) }
    const data = await EncodedJson.of(objectText({ key, codec: codecId, version, deleted, origin }, states))
    yield { event: 'change', id: idOf(node, version), data }
  }
}

const idOf = ({ bootId }: AdminNode, version: number): string => `${bootId}-${version}`

async function valueEvent(node: AdminNode, { key, codecId, version, deleted, type }: KvEntry): Promise<ServerEvent> {
  const value = valueText(type, node.kv.get(key) ?? type.empty())
  const data = await EncodedJson.of(objectText({ key, codec: codecId, version, deleted }, { value }))
  return { event: 'value', id: idOf(node, version), data }
}
