/**
 * One member of a large ring, as a process of its own. It answers lines:
 *
 *   seed INSTANCES     a node whose store has a ring of that size; its address
 *   join ADDRESS       a node joins that seed and its ring; nanoseconds of the longest event-loop turn
 *   lookup             processor nanoseconds of the node's first lookup, which builds the token index
 *   sort               processor nanoseconds to sort all tokens of the node's ring
 *   leave              the node leaves the ring and the cluster
 *   input INSTANCES    the ring and the keys for the Go side, in hex
 *   load               decodes that ring and looks up the keys; the live bytes that this added
 *   replicas           the ids of the replicas of all keys
 *   lookups COUNT      looks up all keys COUNT times; processor nanoseconds per pass
 */
import assert from 'node:assert/strict'
import { setTimeout as pause } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { createNode } from '@hearsay/node/src/create-node.ts'
import type { HearsayNode } from '@hearsay/node/src/node.ts'
import { RingDesc, RingView, ringDesc } from '@hearsay/ring'
import { randomBytes } from '../inputs.ts'
import { bigEndian, oneAfterTheOther } from '../parts.ts'
import { answerLines } from '../processes/lines.ts'
import { longestTurnNs, threadNs } from '../processes/turns.ts'
import { NOW_MS, ringOf } from '../ring/rings.ts'

const KEY = 'ring'
const TOKENS = 512
/** No instance times out, however slow the machine is. */
const ringOptions = { heartbeatTimeoutMs: 3_600_000 }
const lookupOptions = { replicationFactor: 3, zoneAwareness: true }
const keys = new Uint32Array(randomBytes(4 * 10_000).buffer)

let node: HearsayNode
let encoded: Uint8Array
let view: RingView

const nanoseconds = ({ user, system }: NodeJS.CpuUsage): number => (user + system) * 1000

const start = (join: string[] = []): Promise<HearsayNode> =>
  createNode({ bindAddress: '127.0.0.1', bindPort: 0, join, logger: false })

const storedRing = (): RingDesc => node.kv.get(KEY, ringDesc) ?? RingDesc.empty

async function seed(instances: number): Promise<string> {
  node = await start()
  const timestamp = Math.floor(Date.now() / 1000)
  const entries = [...ringOf({ instances, zones: 3, tokens: TOKENS })]
  const ring = RingDesc.of(entries.map(([id, entry]) => [id, entry.with({ timestamp })]))
  await node.kv.mergeIn(KEY, ringDesc, ringDesc.decode(ringDesc.encode(ring)))
  return node.address
}

async function join(address: string): Promise<void> {
  node = await start([address])
  while (storedRing().size === 0) await pause(5)
  // Otherwise chance would decide whether the merge of the ring and the registration count as one turn.
  await pause(5)
  // The first heartbeat checks the new tokens for conflicts, so it is part of the measurement.
  const ring = node.ring(KEY, { ...ringOptions, heartbeatPeriodMs: 1000 })
  await ring.join({ tokens: TOKENS })
  while (ring.lifecyclerMetrics()!.heartbeats < 2) await pause(5)
  await pause(5)
}

function lookup(): string {
  const started = threadNs()
  assert(node.ring(KEY).owner('key'))
  return String(threadNs() - started)
}

function sort(): string {
  const lists = Array.from(storedRing(), ([, { tokens }]) => tokens)
  const tokens = new Uint32Array(lists.length * TOKENS)
  for (const [at, list] of lists.entries()) tokens.set(list, at * TOKENS)
  const started = threadNs()
  tokens.sort()
  return String(threadNs() - started)
}

function input(instances: number): string {
  encoded = ringDesc.encode(ringOf({ instances, zones: 3, tokens: TOKENS }))
  const parts = [Buffer.from(JSON.stringify(lookupOptions)), bigEndian(keys), encoded]
  return Buffer.from(oneAfterTheOther(parts)).toString('hex')
}

setFlagsFromString('--expose-gc')
const collectGarbage: () => void = runInNewContext('gc')

function liveBytes(): number {
  // Buffers that the first collection finds are released only by the second.
  for (let run = 0; run < 2; run++) collectGarbage()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return heapUsed + arrayBuffers
}

function load(): string {
  const before = liveBytes()
  view = new RingView(ringDesc.decode(encoded), NOW_MS, lookupOptions)
  lookups(1)
  return String(liveBytes() - before)
}

function lookups(count: number): string {
  const started = process.cpuUsage()
  let found = 0
  for (let time = 0; time < count; time++)
    for (let at = 0; at < keys.length; at++) found += view.get({ token: keys[at]! }).instances.length
  const spent = nanoseconds(process.cpuUsage(started))
  assert.equal(found, count * keys.length * lookupOptions.replicationFactor)
  return String(spent / count)
}

answerLines({
  seed: ([instances]) => seed(Number(instances)),
  join: ([address]) => longestTurnNs(() => join(address!)).then(String),
  lookup,
  sort,
  leave: () => node.leave().then(() => 'left'),
  input: ([instances]) => input(Number(instances)),
  load,
  replicas: () => Array.from(keys, (token) => view.get({ token }).instances.map(({ id }) => id)).join(),
  lookups: ([count]) => lookups(Number(count)),
})
