/**
 * One collection at one size, as a process. It answers lines:
 *
 *   list                   all collections by name, as JSON
 *   prepare NAME SIZE DIR  builds a collection; the titles of its operations, as JSON
 *   repeat INDEX MS        repeats an operation for MS of CPU time; nanoseconds of CPU time for one
 *   pace SECONDS           runs the operation once a second; the figures, as JSON
 */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { answerLines } from '../processes/lines.ts'
import { longestTurnNs, threadNs } from '../processes/turns.ts'
import type { Collection, Collections, Operation } from './collection.ts'
import { cluster } from './collections/cluster.ts'
import { expiry } from './collections/expiry.ts'
import { messaging } from './collections/messaging.ts'
import { store } from './collections/store.ts'
import { values } from './collections/values.ts'
import { writtenBytes } from './counting-disk.ts'

const collections: Collections = { ...store, ...values, ...expiry, ...messaging, ...cluster }

/** Operations between two turns of the event loop, in which the other node receives them. */
const OPERATIONS_PER_TURN = 20

let collection: Collection
let operations: readonly Operation[]
let turn = 0

async function prepare(name: string, size: number, directory: string): Promise<string> {
  collection = collections[name]!
  const byTitle = await collection.prepare(size, directory)
  operations = Object.values(byTitle)
  // The garbage of the preparation must not be charged to the operations.
  globalThis.gc!()
  return JSON.stringify(Object.keys(byTitle))
}

async function repeat(operation: Operation, ms: number): Promise<string> {
  const [firstTurn, startNs] = [turn, threadNs()]
  while (threadNs() - startNs < ms * 1e6) {
    for (let count = 0; count < OPERATIONS_PER_TURN; count++) {
      const result = operation(turn++)
      if (result instanceof Promise) await result
    }
    await nextTurn()
  }
  return String((threadNs() - startNs) / (turn - firstTurn))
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
  repeat: ([index, ms]) => repeat(operations[Number(index)]!, Number(ms)),
  pace: ([seconds]) => pace(Number(seconds)),
})
