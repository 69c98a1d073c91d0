/** A member of an encrypted cluster: an instance of a replicated store in SQLite that reads by range, or its caller. */
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { setTimeout as sleep } from 'node:timers/promises'
import { createNode, defineRequest, defineRing, fnv1a32, type Handover } from '@hearsay/node'
import { answerLines } from '../processes/lines.ts'
import { cpuMs } from '../processes/machine.ts'
import { callCommands } from './calls.ts'

type Item = { key: string; value: string; version: number }

const POLL_MS = 100

const { SEED, CLUSTER_KEY, NAME, FOLDER, VALUE_LENGTH } = process.env
const put = defineRequest<Item>('put')
const versionOf = defineRequest<string, number>('version')
const fileOf = (name: string): string => join(FOLDER!, `${name}.db`)

function openStorage() {
  const db = new DatabaseSync(fileOf(NAME!))
  db.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; CREATE TABLE IF NOT EXISTS items
    (hash INTEGER, key TEXT, value TEXT, version INTEGER, PRIMARY KEY (hash, key)) WITHOUT ROWID`)
  return {
    db,
    upsert: db.prepare(`INSERT INTO items VALUES (?, ?, ?, ?) ON CONFLICT DO UPDATE
      SET value = excluded.value, version = excluded.version WHERE excluded.version > version`),
    select: db.prepare('SELECT key, value, version FROM items WHERE hash BETWEEN ? AND ?'),
    remove: db.prepare('DELETE FROM items WHERE hash BETWEEN ? AND ?'),
    selectVersion: db.prepare('SELECT version FROM items WHERE hash = ? AND key = ?'),
  }
}

let storage = openStorage()

const merge = ({ key, value, version }: Item): void => void storage.upsert.run(fnv1a32(key), key, value, version)
const itemAt = (index: number, version: number): Item => ({
  key: `${index}/item`,
  value: String(version).repeat(Number(VALUE_LENGTH)),
  version,
})

function mergeAll(items: readonly Item[]): void {
  storage.db.exec('BEGIN')
  items.forEach(merge)
  storage.db.exec('COMMIT')
}

const handover: Handover<Item> = {
  *read(ranges) {
    for (const { start, end } of ranges) yield* storage.select.iterate(start, end) as Iterable<Item>
  },
  write: mergeAll,
  drop(ranges) {
    for (const { start, end } of ranges) storage.remove.run(start, end)
  },
}

const node = await createNode({
  name: NAME,
  dataDir: join(FOLDER!, NAME!),
  bindAddress: '127.0.0.1',
  bindPort: 0,
  join: SEED ? [SEED] : [],
  encryptionKeys: CLUSTER_KEY,
})
const ring = node.ring(defineRing('store', { replicationFactor: 3 }))
node.rpc(put).handle(merge)
node.rpc(versionOf).handle((key) => Number(storage.selectVersion.get(fnv1a32(key), key)?.version ?? 0))

const updatesOf = ([count, step]: readonly string[]): Item[] =>
  Array.from({ length: Number(count) }, (_, at) => itemAt(at * Number(step), 2))
const isMissing = ({ key, version }: Item): boolean => storage.selectVersion.get(fnv1a32(key), key)?.version !== version

answerLines({
  address: () => node.address,
  cpu: () => String(cpuMs()),
  async join() {
    await ring.join({ keepOnLeave: true, handover, mayFound: !SEED })
    return 'done'
  },
  /** Stores items in the order of the table, and closes the file. Responds with the size of their keys and values. */
  fill([count]) {
    const items = Array.from({ length: Number(count) }, (_, index) => itemAt(index, 1))
    const hashes = Uint32Array.from(items, ({ key }) => fnv1a32(key))
    const order = Uint32Array.from(hashes.keys()).sort((a, b) => hashes[a]! - hashes[b]!)
    mergeAll(Array.from(order, (index) => items[index]!))
    storage.db.close()
    return String(items.reduce((sum, { key, value }) => sum + key.length + value.length, 0))
  },
  /** Takes a copy of a filled file. To fill its own would block the member until the others declare it dead. */
  load([name]) {
    storage.db.close()
    copyFileSync(fileOf(name!), fileOf(NAME!))
    storage = openStorage()
    return 'done'
  },
  async update(words) {
    for (const item of updatesOf(words)) await ring.rpc(put).quorum(item.key, item)
    return 'done'
  },
  missing: (words) => String(updatesOf(words).filter(isMissing).length),
  /** Responds when the instance has the updates. */
  async caughtUp(words) {
    for (const item of updatesOf(words)) while (isMissing(item)) await sleep(POLL_MS)
    return 'done'
  },
  /** Responds when no instance has a repair to make, with all traffic of this process's messaging. */
  async settled() {
    while ((await ring.moveStatus())!.behind.length > 0) await sleep(5 * POLL_MS)
    const { bytesSent, bytesReceived } = node.metrics().messaging
    const { itemsReceived, repairsCompleted } = ring.moveMetrics()!
    return JSON.stringify({ bytesSent, bytesReceived, itemsReceived, repairsCompleted })
  },
  ...callCommands((count) => ring.rpc(versionOf).quorum(`${count}/item`, `${count}/item`, { op: 'read' })),
  async leave() {
    await node.leave()
    return 'done'
  },
})
