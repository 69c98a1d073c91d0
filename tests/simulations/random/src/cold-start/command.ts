/** Cold start: whole nodes start within a second through one seed. Prints their time, bytes and connections. */
import { parseArgs } from 'node:util'
import { createNode, type HearsayNode } from '@hearsay/node'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import type { Transport } from '@hearsay/transport'

const SPREAD_MS = 1000
/** Bytes and connections are counted at this time after the first start. */
const WINDOW_MS = 10_000

/** `npm run simulate -- cold-start [--members 300]`. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { members: { type: 'string', default: '300' } } })
  const count = Number(values.members)
  const simulation = new Simulation()
  const { world, hosts } = simulation
  const beganAtMs = world.now
  const addressOf = (index: number): string => `10.0.${index >> 7}.${1 + (index & 127)}:7946`
  const nodes: HearsayNode[] = []
  const durationsMs: number[] = []
  let [streamBytes, strangers] = [0, 0]
  const start = async (index: number): Promise<void> => {
    const { options } = hosts.add(addressOf(index)).spawn()
    countStreamBytes(options.transport, (bytes) => (streamBytes += bytes))
    const startedAtMs = world.now
    const join = index === 0 ? [] : [addressOf(0)]
    const node = await createNode({ name: `member-${index}`, join, logger: false, ...options })
    durationsMs.push(world.now - startedAtMs)
    strangers += nodes.filter((other) => !other.member(node.name) || !node.member(other.name)).length
    nodes.push(node)
  }
  const starts: Promise<void>[] = []
  for (let index = 0; index < count; index++) {
    starts.push(start(index))
    await simulation.wait(SPREAD_MS / count)
  }
  await simulation.finish(Promise.all(starts))
  const isComplete = (): boolean => nodes.every((node) => node.members().length === count)
  while (!isComplete() && world.now - beganAtMs < 60_000) await simulation.wait(50)
  const completeMs = world.now - beganAtMs
  await simulation.wait(Math.max(0, WINDOW_MS - completeMs))

  const metrics = nodes.map((node) => node.metrics())
  const sum = (of: (each: (typeof metrics)[number]) => number): number =>
    metrics.reduce((total, each) => total + of(each), 0)
  const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`
  durationsMs.sort((a, b) => a - b)
  const rows = {
    'createNode, median': `${Math.round(durationsMs[count >> 1]!)} ms`,
    'createNode, slowest': `${Math.round(durationsMs.at(-1)!)} ms`,
    'every member lists all': isComplete() ? `${Math.round(completeMs)} ms` : 'never',
    'pairs that had started, and did not know each other': strangers,
    'bytes in packets': megabytes(sum(({ transport }) => transport.packetBytesSent)),
    'bytes on streams': megabytes(streamBytes),
    'streams opened': sum(({ transport }) => transport.streamsOpened),
    'connections still open': sum(({ messaging }) => messaging.openConnections) / 2,
  }
  for (const [name, value] of Object.entries(rows)) console.log(`${name}: ${value}`)
  return isComplete() ? 0 : 1
}

/** Reports the bytes in both directions of each stream that a transport dials. */
function countStreamBytes(transport: Transport, add: (bytes: number) => void): void {
  const dial = transport.dial.bind(transport)
  transport.dial = async (...args) => {
    const stream = await dial(...args)
    const [write, receive] = [stream.write.bind(stream), stream.receive.bind(stream)]
    stream.write = (bytes) => {
      add(bytes.length)
      return write(bytes)
    }
    stream.receive = (receiver) =>
      receive({
        onData: (chunk) => {
          add(chunk.length)
          receiver.onData(chunk)
        },
        onEnd: () => receiver.onEnd(),
        onClose: (...reason) => receiver.onClose(...reason),
      })
    return stream
  }
}
