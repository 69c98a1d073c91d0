import { randomUUID } from 'node:crypto'
import { get, isNewer, put } from './contracts.js'

/** Resolves with the value, or with null if the key has none. */
export async function getValue(ring, key) {
  return (await newestItem(ring, key))?.value ?? null
}

/** Resolves when a quorum has the value. The value null deletes the key. */
export async function setValue(ring, key, value) {
  const version = ((await newestItem(ring, key))?.version ?? 0) + 1
  await ring.rpc(put).quorum(key, { key, value, version, id: randomUUID() })
}

async function newestItem(ring, key) {
  const responses = await ring.rpc(get).quorum(key, key, { op: 'read' })
  const newest = responses.reduce((best, item) => (item && isNewer(item, best) ? item : best), null)
  if (newest && responses.some((item) => isNewer(newest, item))) await ring.rpc(put).quorum(key, newest) // read repair
  return newest
}
