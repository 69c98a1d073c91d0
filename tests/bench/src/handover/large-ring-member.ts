/** The cost of rings with `handover` and many instances, with the default tokens. It also runs with the release. */
import { createNode, defineRequest, defineRing, type HearsayNode } from '@hearsay/node'
import { ByteCounter } from '@hearsay/test-kit/simulation/byte-counter.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { answerLines } from '../processes/lines.ts'
import { cpuMs } from '../processes/machine.ts'

const TOKEN_COUNT = 128
const LIMIT_MS = 3_600_000

/** The request of `moves/protocol.ts` in the ring package. */
const moves = defineRequest<object, { kind: string; layout: { lineage: number; seats: { id: string }[] } }>(
  'hearsay.ring',
)
const store = defineRing('store', { replicationFactor: 3 })
const options = { keepOnLeave: false, handover: { read: () => [], write() {}, drop() {} } }

async function startNodes(simulation: Simulation, count: number, counter: ByteCounter): Promise<HearsayNode[]> {
  const nodes: HearsayNode[] = []
  while (nodes.length < count) {
    const host = simulation.hosts.add().spawn().options
    const join = nodes.slice(0, 1).map(({ address }) => address)
    const name = `m${nodes.length}`
    nodes.push(
      await simulation.finish(createNode({ ...host, transport: counter.wrap(host), name, join, logger: false })),
    )
  }
  // Members that have just started wait before they found a ring.
  await simulation.wait(15_000)
  return nodes
}

answerLines({
  /** Lets this many running members join an empty ring at once. */
  async start([count]) {
    const [simulation, counter] = [new Simulation(), new ByteCounter()]
    const nodes = await startNodes(simulation, Number(count), counter)
    const [beforeMs, beforeBytes] = [cpuMs(), counter.sentBytes]
    await simulation.finish(Promise.all(nodes.map((node) => node.ring(store).join(options))), LIMIT_MS)
    return JSON.stringify({ cpuMs: cpuMs() - beforeMs, bytes: counter.sentBytes - beforeBytes })
  },
  /**
   * Sends an instance successive layouts of this many seats, as the driver of a join does. Only that instance runs, so
   * that all CPU time is that of one. Responds with the time for each layout.
   */
  async layouts([count, rounds]) {
    const simulation = new Simulation()
    const [node, driver] = await startNodes(simulation, 2, new ByteCounter())
    const ring = node!.ring(store)
    await simulation.finish(ring.join(options))
    const send = (version: object | null, layout?: object) => {
      const body = { ring: 'store', op: 'hello', to: node!.name, version, ...(layout && { layout }), args: {} }
      return simulation.finish(driver!.rpc(moves).request(node!.name, body))
    }
    const random = simulation.world.random('tokens')
    const seatOf = (id: string) => {
      const tokens = Array.from({ length: TOKEN_COUNT }, () => Math.floor(random() * 2 ** 32)).sort((a, b) => a - b)
      return { id, zone: '', tokens, member: id, since: 0, isLacking: false }
    }
    const { layout: first } = await send(null)
    const seats = [...first.seats, ...Array.from({ length: Number(count) - 1 }, (_, at) => seatOf(`i${at}`))]
    const move = { kind: 'join', id: seats.at(-1)!.id, driver: driver!.name, run: 1, acceptsLoss: false }
    const timesMs: number[] = []
    for (let epoch = 1; epoch <= Number(rounds); epoch++) {
      const version = { lineage: first.lineage, epoch, stamp: epoch }
      const beforeMs = process.threadCpuUsage()
      const { kind } = await send(version, { ...first, ...version, seats, move })
      const { user, system } = process.threadCpuUsage(beforeMs)
      if (kind !== 'done') throw new Error('the instance has not taken the layout')
      timesMs.push((user + system) / 1000)
    }
    return JSON.stringify(timesMs)
  },
})
