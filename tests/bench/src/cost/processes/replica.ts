/**
 * One replica of a store, as a process. Writes are numbered from 0, and write N goes to key N modulo KEYS. It answers
 * lines:
 *
 *   load SYSTEM KIND KEYS  imports the system
 *   open [ADDRESS]         opens the replica, connected to that address; its own address
 *   delete                 writes one further key and deletes it
 *   write FROM TO          makes the writes FROM up to TO as fast as it can
 *   wait TO                waits until the writes up to TO have arrived
 *   verify TO              reads every key and exits unless it has its last value; nanoseconds of CPU time for the
 *                          reads
 *   lap                    nanoseconds of CPU time since the previous `lap`
 *   time-turns             starts to time the turns of the event loop, which costs CPU time
 *   longest-turn           stops that; nanoseconds of the longest turn
 *   rss                    bytes of RSS
 *   growth                 bytes of live heap and buffers that were added since `load`
 */
import { createHash } from 'node:crypto'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { answerLines } from '../../processes/lines.ts'
import { longestTurnNs } from '../../processes/turns.ts'
import type { Kind, Open, Replica, Value } from './systems/system.ts'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

const VALUE_BYTES = 100
const WRITES_PER_TURN = 100
const DELETED_KEY = 'deleted'
const POLL_MS = 20
const ARRIVAL_TIMEOUT_MS = 120_000

const systems: Readonly<Record<string, () => Promise<{ open: Open }>>> = {
  hearsay: () => import('./systems/hearsay.ts'),
  encrypted: async () => ({ open: (await import('./systems/hearsay.ts')).openEncrypted }),
  yjs: () => import('./systems/yjs.ts'),
  plain: () => import('./systems/plain.ts'),
}

/** A prime, so that this many consecutive writes have different values. */
const OFFSETS = 1_000_003
/** Random text that is the same in every process. Each value is a copy of a part of it. */
const text = Buffer.from(createHash('shake256', { outputLength: OFFSETS }).digest('base64'), 'latin1')

let open: Open
let kind: Kind
let keys: number
let replica: Replica
let emptyBytes = 0
let lapStartNs = 0
let stopTiming: () => void
let longestTurn: Promise<number>

const keyOf = (write: number): string => `key-${write % keys}`

function valueFor(write: number): Value {
  if (kind === 'counter') return write + 1
  const offset = (write * VALUE_BYTES) % OFFSETS
  return text.toString('latin1', offset, offset + VALUE_BYTES)
}

async function write(from: number, to: number): Promise<string> {
  for (let at = from; at < to; at++) {
    const written = replica.write(keyOf(at), valueFor(at))
    // A synchronous system does not pay for a promise.
    if (written) await written
    if ((at + 1) % WRITES_PER_TURN === 0) await nextTurn()
  }
  return 'written'
}

async function wait(to: number): Promise<string> {
  const deadline = performance.now() + ARRIVAL_TIMEOUT_MS
  while (replica.read(keyOf(to - 1)) !== valueFor(to - 1) || !replica.isComplete(Math.min(to, keys))) {
    if (performance.now() > deadline) throw new Error(`${to} writes did not arrive in ${ARRIVAL_TIMEOUT_MS} ms`)
    await sleep(POLL_MS)
  }
  return 'arrived'
}

function verify(to: number): number {
  const from = Math.max(0, to - keys)
  const names = Array.from({ length: to - from }, (_, index) => keyOf(from + index))
  const startNs = cpuNs()
  const values = names.map((key) => replica.read(key))
  const spentNs = cpuNs() - startNs
  for (const [index, value] of values.entries())
    if (value !== valueFor(from + index)) throw new Error(`${names[index]} is ${value}, not ${valueFor(from + index)}`)
  return spentNs
}

function cpuNs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) * 1000
}

function lap(): number {
  const previousNs = lapStartNs
  lapStartNs = cpuNs()
  return lapStartNs - previousNs
}

function liveBytes(): number {
  // The second collection completes the release of the buffers that the first one found dead.
  collectGarbage()
  collectGarbage()
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}

answerLines({
  async load([system, kindName, keyCount]) {
    open = (await systems[system!]!()).open
    kind = kindName as Kind
    keys = Number(keyCount)
    emptyBytes = liveBytes()
    return 'loaded'
  },
  async open([seed]) {
    replica = await open(kind, seed)
    return replica.address
  },
  async delete() {
    await replica.write(DELETED_KEY, valueFor(0))
    await replica.delete(DELETED_KEY)
    if (replica.read(DELETED_KEY)) throw new Error('the key was not deleted')
    return 'deleted'
  },
  write: ([from, to]) => write(Number(from), Number(to)),
  wait: ([to]) => wait(Number(to)),
  verify: ([to]) => String(verify(Number(to))),
  lap: () => String(lap()),
  'time-turns'() {
    longestTurn = longestTurnNs(() => new Promise((resolve) => (stopTiming = resolve)))
    return 'timing'
  },
  async 'longest-turn'() {
    stopTiming()
    return String(await longestTurn)
  },
  rss: () => String(process.memoryUsage.rss()),
  growth: () => String(liveBytes() - emptyBytes),
})
