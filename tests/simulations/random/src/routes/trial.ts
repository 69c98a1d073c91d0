/** Measures one scenario on whole nodes with default options. */
import { KvStore, register } from '@hearsay/kv'
import { faithful, Memberlist } from '@hearsay/membership'
import { createNode } from '@hearsay/node'
import type { Host, HostProcess } from '@hearsay/simulator'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { advance, finish, runUntil } from '@hearsay/test-kit/simulation/time.ts'
import type { Transport, TransportStream } from '@hearsay/transport'
import { percentile } from '../statistics/summary.ts'
import type { Scenario } from './scenarios.ts'

/** A change that a member lacks this long after the last write counts as missed. */
const HORIZON_MS = 60_000
const WRITING_MS = 5000
/** Traffic is counted for this long from the first write. */
const TRAFFIC_MS = 8000

export interface Figures {
  /** Percentiles of the time until the last member has a change. */
  readonly p50Ms: number
  readonly p99Ms: number
  readonly missed: number
  /** All traffic of one run, membership included. */
  readonly kilobytes: number
}

interface Member {
  readonly host: Host
  readonly process: HostProcess
  readonly startedAt: number
  readonly arrivedAt: Map<string, number>
  store?: KvStore
  leave?: () => Promise<void>
  isStalled?: boolean
}

const logger = { debug() {}, info() {}, warn() {}, error() {} }
let sentBytes = 0

/** Counts the bytes that a member sends, and discards its stream data while it is stalled. */
function metered(member: Member): Transport {
  const { transport } = member.process.options
  const wrap = (stream: TransportStream): TransportStream => ({
    remote: stream.remote,
    receive: (handler) =>
      stream.receive({
        onData: (chunk) => member.isStalled || handler.onData(chunk),
        onEnd: () => handler.onEnd(),
        onClose: (error) => handler.onClose(error),
      }),
    write(bytes) {
      sentBytes += bytes.length
      if (!member.isStalled) stream.write(bytes)
    },
    end: () => stream.end(),
    destroy: () => stream.destroy(),
  })
  return {
    packetBudgetBytes: transport.packetBudgetBytes,
    listen: (handler) =>
      transport.listen({
        onPacket: (from, packet) => handler.onPacket(from, packet),
        onDrop: (reason, peer, detail) => handler.onDrop(reason, peer, detail),
        onStream: (stream) => handler.onStream(wrap(stream)),
      }),
    send(to, packet, lane) {
      sentBytes += packet.length
      transport.send(to, packet, lane)
    },
    dial: (to, options) => transport.dial(to, options).then(wrap),
    stats: () => transport.stats(),
    close: () => transport.close(),
  }
}

async function trial(scenario: Scenario, seed: number): Promise<{ lastMs: number[]; bytes: number }> {
  const { size = 8, goCount = 0, isBurst, outageMs, crashCount = 0, joinCount = 0, storedBytes } = scenario
  const { world, hosts, network } = new Simulation(seed, (random) => 0.5 + random)
  const random = world.random('scenario')
  const members: Member[] = []
  const start = async (isGo: boolean): Promise<void> => {
    const host = hosts.add(hostAddress(members.length + 1))
    const member: Member = { host, process: host.spawn(), startedAt: world.now, arrivedAt: new Map() }
    const join = members.slice(0, 1).map(({ host }) => host.address)
    members.push(member)
    const { system } = member.process.options
    const options = { name: `m${Math.floor(random() * 1e9)}`, logger, system, transport: metered(member) }
    if (isGo) {
      member.store = new KvStore({ system, logger })
      const list = new Memberlist({ ...options, policy: faithful }).use(member.store.delegate())
      await list.start().then(() => list.join(join))
    } else {
      const node = await createNode({ ...options, join })
      member.store = node.kv
      member.leave = () => node.leave()
      if (storedBytes && join.length === 0)
        await node.kv.update('old', register, (old) => old.set('x'.repeat(storedBytes)))
    }
    for (const key of member.store.keys()) member.arrivedAt.set(key, world.now)
    member.store.on('change', ({ key }) => member.arrivedAt.set(key, world.now))
  }
  for (let index = 0; index < size; index++) await finish(world, 'a start', start(index >= size - goCount))
  await advance(world, 3000)

  const founders = [...members]
  const [first, last] = [founders[0]!, founders.at(-1)!]
  const gone = founders.slice(size - crashCount)
  const duringWrites = (run: () => unknown) => world.schedule(isBurst ? 0 : random() * WRITING_MS, run)
  const cut = (a: Member, b: Member): void => network.cut(a.host.address, b.host.address, 'both')
  for (const [index, a] of founders.entries())
    for (const b of founders.slice(0, index))
      if (scenario.cutsLinks && (index + founders.indexOf(b)) % 7 === 0) duringWrites(() => cut(a, b))
  if (scenario.stallsStreams) duringWrites(() => Object.assign(last, { isStalled: true }))
  if (outageMs)
    duringWrites(() => {
      for (const other of founders) cut(last, other)
      world.schedule(outageMs, () => network.heal())
    })
  for (const { process } of gone) duringWrites(() => process.crash())
  for (let count = 0; count < joinCount; count++) duringWrites(() => start(false))

  await advance(world, 0)
  const bytesBefore = sentBytes
  let bytes: number | undefined
  world.schedule(TRAFFIC_MS, () => {
    bytes = sentBytes - bytesBefore
  })
  const writtenAt = new Map<string, number>()
  const count = isBurst ? 1000 : 100
  for (let index = 0; index < count; index++) {
    const writer = scenario.isWrittenByGo ? last : founders[isBurst ? 0 : Math.floor(random() * (size - crashCount))]!
    writtenAt.set(`key/${index}`, world.now)
    void writer.store!.update(`key/${index}`, register, (state) => state.set(index))
    if (!isBurst) await advance(world, WRITING_MS / count)
  }
  if (scenario.ending) {
    gone.push(first)
    await advance(world, 10)
    if (scenario.ending === 'crash') first.process.crash()
    else void first.leave!().then(() => first.process.crash())
  }
  const staying = members.filter((member) => !gone.includes(member))
  const keyCount = count + (storedBytes ? 1 : 0)
  const isDone = (): boolean => bytes !== undefined && staying.every(({ arrivedAt }) => arrivedAt.size >= keyCount)
  await runUntil(world, isDone, HORIZON_MS)
  const lastMs = Array.from(writtenAt, ([key, at]) =>
    Math.max(...staying.map(({ arrivedAt, startedAt }) => (arrivedAt.get(key) ?? Infinity) - Math.max(at, startedAt))),
  )
  return { lastMs, bytes: bytes! }
}

export async function measure(scenario: Scenario, seeds: number): Promise<Figures> {
  const runs = []
  for (let seed = 1; seed <= seeds; seed++) runs.push(await trial(scenario, seed))
  const lastMs = runs.flatMap((each) => each.lastMs)
  const bounded = lastMs.map((ms) => Math.min(ms, HORIZON_MS))
  return {
    p50Ms: Math.round(percentile(bounded, 0.5)),
    p99Ms: Math.round(percentile(bounded, 0.99)),
    missed: lastMs.filter((ms) => ms === Infinity).length,
    kilobytes: Math.round(runs.reduce((sum, { bytes }) => sum + bytes, 0) / seeds / 1000),
  }
}
