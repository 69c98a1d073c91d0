/**
 * What a full deletion log costs, as a process of its own. It answers lines:
 *
 *   prepare DIR RECORDS  writes a snapshot with a log of RECORDS records
 *   start DIR [ADDRESS]  a node on loopback with that `dataDir`, which joins that address; its own address
 *   ring                 joins a ring
 *   delete COUNT         writes and deletes COUNT keys
 *   saves COUNT          waits for COUNT saves; the bytes written to `dataDir` meanwhile
 *   turn                 processor milliseconds of the longest event-loop turn since the previous `turn`
 *   records              records in the node's log
 *   close                closes the node
 */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { decodeSnapshot, encodePair, encodeSnapshot } from '@hearsay/kv/src/replica/codec.ts'
import { DeletionLog } from '@hearsay/kv/src/replica/deletion-log.ts'
import { NEVER } from '@hearsay/kv/src/rules/type-rules.ts'
import { asUnixMs } from '@hearsay/kv/src/types/system.ts'
import { register } from '@hearsay/kv/src/values/register.ts'
import { nodeSystem } from '@hearsay/membership'
import { createNode } from '@hearsay/node/src/create-node.ts'
import type { HearsayNode } from '@hearsay/node/src/node.ts'
import { nodeSystem as files } from '@hearsay/persistence/src/system.ts'
import { answerLines } from './lines.ts'

/** Every save finds a new heartbeat, as with the default intervals. */
const HEARTBEAT_MS = 1000
const DAY_MS = 86_400_000

/** Leaves out the garbage collector's helper threads, which do not block the event loop. */
function processorMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

let turnBeganMs = processorMs()
let longestTurnMs = 0
setInterval(() => {
  const nowMs = processorMs()
  longestTurnMs = Math.max(longestTurnMs, nowMs - turnBeganMs)
  turnBeganMs = nowMs
}, 1)

let node: HearsayNode
let writtenBytes = 0
let deletedCount = 0
let onSaved = (): void => {}

async function prepare(directory: string, count: number): Promise<string> {
  const now = asUnixMs(Date.now())
  const log = new DeletionLog()
  for (let at = 0; at < count; at++) {
    // A burst of deletions makes the most compressible log, which is the slowest to send.
    const atMs = now - 30 * DAY_MS + Math.floor(at / 100)
    log.add(`old-${at}`, { part: '', upTo: atMs, atMs }, now)
  }
  const pair = { key: 'log', codecId: '', value: new Uint8Array(), deleted: true, updateTimeMs: NEVER }
  await mkdir(directory)
  await writeFile(
    join(directory, 'store.snapshot'),
    encodeSnapshot([encodePair({ ...pair, deletionLog: log.encode() })], now),
  )
  return 'prepared'
}

async function start(dataDir: string, seed: string | undefined): Promise<string> {
  const disk: typeof files.disk = {
    ...files.disk,
    open: async (path, flags, mode) => {
      const file = await files.disk.open(path, flags, mode)
      const write = file.writeFile.bind(file)
      file.writeFile = (content) => {
        writtenBytes += content.length
        return write(content)
      }
      const writev = file.writev!.bind(file)
      file.writev = (buffers, position) => {
        for (const { length } of buffers) writtenBytes += length
        return writev(buffers, position)
      }
      return file
    },
    rename: async (from, to) => {
      await files.disk.rename(from, to)
      if (to.endsWith('store.snapshot')) onSaved()
    },
  }
  const options = {
    dataDir,
    snapshotIntervalMs: HEARTBEAT_MS,
    system: { ...nodeSystem(), disk },
    logger: false,
  } as const
  node = await createNode({ ...options, bindAddress: '127.0.0.1', bindPort: 0, join: seed ? [seed] : [] })
  return node.address
}

async function deleteKeys(count: number): Promise<string> {
  for (let left = count; left > 0; left--) {
    const key = `key-${process.pid}-${deletedCount++}`
    await node.kv.update(key, register, (state) => state.set(1))
    await node.kv.delete(key)
    await nextTurn()
  }
  return 'deleted'
}

async function saves(count: number): Promise<string> {
  const before = writtenBytes
  for (let left = count; left > 0; left--)
    await new Promise<void>((resolve) => {
      onSaved = resolve
    })
  return String(writtenBytes - before)
}

function turn(): string {
  const answer = longestTurnMs.toFixed(1)
  longestTurnMs = 0
  return answer
}

function records(): string {
  const log = new DeletionLog()
  for (const { deletionLog } of decodeSnapshot(node.kv.snapshot()).pairs)
    if (deletionLog) log.merge(deletionLog, asUnixMs(Date.now()))
  turnBeganMs = processorMs()
  return String(log.size)
}

answerLines({
  prepare: ([directory, count]) => prepare(directory!, Number(count)),
  start: ([directory, seed]) => start(directory!, seed),
  ring: async () => {
    await node.ring('workers', { heartbeatPeriodMs: HEARTBEAT_MS }).join()
    return 'joined'
  },
  delete: ([count]) => deleteKeys(Number(count)),
  saves: ([count]) => saves(Number(count)),
  turn,
  records,
  close: () => node.close().then(() => 'closed'),
})
