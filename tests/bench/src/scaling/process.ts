/**
 * One collection at one size, as a process. It answers lines:
 *
 *   list                   all collections by name, as JSON
 *   prepare NAME SIZE DIR  builds a collection; its operations, as JSON
 *   settle                 waits until the background work of the preparation has ended
 *   warm INDEX MS          calls an operation once in each turn of the event loop; the figures, as JSON
 *   repeat INDEX MS        repeats an operation for MS of CPU time; nanoseconds of CPU time for one
 *   pace SECONDS           runs the operation once a second; the figures, as JSON
 */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { ENCODE_AFTER_MS } from '@hearsay/kv/src/store/encode-ahead.ts'
import { answerLines } from '../processes/lines.ts'
import { longestTurnNs, threadNs } from '../processes/turns.ts'
import type { Collection, Collections, Operation } from './collection.ts'
import { cluster } from './collections/cluster.ts'
import { expiry } from './collections/expiry.ts'
import { keys } from './collections/keys.ts'
import { messaging } from './collections/messaging.ts'
import { rings } from './collections/rings.ts'
import { store } from './collections/store.ts'
import { values } from './collections/values.ts'
import { writtenBytes } from './counting-disk.ts'
import { commandNs } from './interfaces.ts'

const collections: Collections = { ...keys, ...store, ...values, ...expiry, ...messaging, ...cluster, ...rings }

/** Most operations between two turns of the event loop, in which the other node receives them. */
const OPERATIONS_PER_TURN = 20
/** An operation that mostly waits is repeated for this multiple of the CPU time, in elapsed time. */
const ELAPSED_FACTOR = 3
/** Calls that a warm-up includes unless one call exceeds its time, because an index may be built over several calls. */
const MIN_WARM_CALLS = 10
/** A process has settled once it uses less than this share of a core for this time. */
const QUIET_SHARE = 0.5
const QUIET_MS = 100

let collection: Collection
let operations: readonly Operation[]
let turn = 0

async function prepare(name: string, size: number, directory: string): Promise<string> {
  collection = collections[name]!
  const byTitle = await collection.prepare(size, directory)
  operations = Object.values(byTitle)
  return JSON.stringify(Object.entries(byTitle).map(([operation, { isWhole = false }]) => ({ operation, isWhole })))
}

/** The encoding and the garbage of the preparation must not be charged to the operations. */
async function settle(): Promise<string> {
  await sleep(ENCODE_AFTER_MS)
  for (let beforeNs = 0; threadNs() - beforeNs > QUIET_MS * QUIET_SHARE * 1e6; await sleep(QUIET_MS))
    beforeNs = threadNs()
  globalThis.gc!()
  return 'null'
}

async function repeat(operation: Operation, ms: number, mostPerTurn: number): Promise<number> {
  const usedNs = (): number => threadNs() + commandNs()
  const [firstTurn, startNs, endMs] = [turn, usedNs(), performance.now() + ms * ELAPSED_FACTOR]
  // Batches start small, so that a slow operation runs only once.
  for (let batch = 1; turn === firstTurn || (usedNs() - startNs < ms * 1e6 && performance.now() < endMs); batch++) {
    for (let count = Math.min(batch, mostPerTurn); count > 0; count--) {
      const result = operation(turn++)
      if (result instanceof Promise) await result
    }
    await nextTurn()
  }
  return (usedNs() - startNs) / (turn - firstTurn)
}

/** The first call is included, because it builds the indexes that later calls use. */
async function warm(operation: Operation, ms: number): Promise<string> {
  let [ns, isAsync] = [0, false]
  const observed: Operation = (turn) => {
    const result = operation(turn)
    isAsync = result instanceof Promise
    return result
  }
  const turnNs = await longestTurnNs(async () => {
    const warmTurn = turn + MIN_WARM_CALLS
    ns = await repeat(observed, ms, 1)
    while (turn < warmTurn && ns < ms * 1e6) await repeat(observed, 0, 1)
    // The timer that measures turns must fire once more.
    await sleep(2)
  })
  return JSON.stringify({ ns, isAsync, turn: turnNs })
}

async function pace(seconds: number): Promise<string> {
  const [startBytes, startNs] = [writtenBytes(), threadNs()]
  const run = async (): Promise<void> => {
    for (let count = 0; count < seconds; count++) await Promise.all([operations[0]!(turn++), sleep(1000)])
  }
  // The timer that measures turns takes more CPU time than an idle node, so it runs only where needed.
  const turnNs = await (collection.paced?.includes('turn') ? longestTurnNs(run) : run())
  return JSON.stringify({
    cpu: (threadNs() - startNs) / seconds,
    disk: (writtenBytes() - startBytes) / seconds,
    turn: turnNs,
  })
}

answerLines({
  list: () => JSON.stringify(collections),
  prepare: ([name, size, ...path]) => prepare(name!, Number(size), path.join(' ')),
  settle,
  warm: ([index, ms]) => warm(operations[Number(index)]!, Number(ms)),
  repeat: async ([index, ms]) => String(await repeat(operations[Number(index)]!, Number(ms), OPERATIONS_PER_TURN)),
  pace: ([seconds]) => pace(Number(seconds)),
})
