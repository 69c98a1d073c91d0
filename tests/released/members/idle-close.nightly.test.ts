// Goal: a call that crosses the close of an idle connection is delivered once, also to and from released members.
// Method: whole nodes with default options on virtual time. Each close triggers one call of a sweep.

import type { HearsayNode } from '@hearsay/node'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import type { Transport, TransportStream } from '@hearsay/transport'
import { expect, it } from 'vitest'
import { MixedCluster, type Version } from '../mixed-cluster.ts'

/**
 * docs/contributing/wire-formats.md, "Closing": a node keeps this many connections, and closes later ones after a
 * minute.
 */
const KEPT_CONNECTIONS = 64
const IDLE_MS = 60_000
/** A plain batch with only a `close` frame. */
const CLOSE = Buffer.from([0, 0, 0, 0, 5, 7, 0, 0, 0, 0])
const CALLERS_PER_VERSION = 6

/** The delays count latencies since the close was sent, and span the closing handshake and a new dial. */
const sweep = upTo(10).flatMap((step) =>
  (['closer', 'peer'] as const).flatMap((caller) =>
    (['send', 'request'] as const).map((kind) => ({ caller, kind, latencies: step / 2 })),
  ),
)

const ipOf = (address: string): string => address.split(':')[0]!

function watchCloses(transport: Transport, onClose: (remote: string) => void): void {
  const watched = (stream: TransportStream): TransportStream => {
    const write = stream.write.bind(stream)
    stream.write = (bytes) => {
      if (CLOSE.equals(bytes)) onClose(stream.remote)
      return write(bytes)
    }
    return stream
  }
  const dial = transport.dial.bind(transport)
  const listen = transport.listen.bind(transport)
  transport.dial = (to, options) => dial(to, options).then(watched)
  transport.listen = (handler) =>
    listen({
      onPacket: (from, bytes) => handler.onPacket(from, bytes),
      onDrop: (...drop) => handler.onDrop(...drop),
      onStream: (stream) => handler.onStream(watched(stream)),
    })
}

it.each<{ other: Version; latencyMs: number }>([
  { other: 'today', latencyMs: 0.5 },
  { other: 'today', latencyMs: 300 },
  // The first release that runs on virtual time, and the latest.
  { other: RELEASE, latencyMs: 5 },
])('calls that cross an idle close arrive once: today and $other, $latencyMs ms', async ({ other, latencyMs }) => {
  let delayMs = 0.5
  const cluster = new MixedCluster(1, () => delayMs)
  const { world } = cluster
  const callers = new Map<string, { readonly node: HearsayNode; readonly version: Version }>()
  const remaining = new Map<Version, typeof sweep>([
    ['today', [...sweep]],
    [other, [...sweep]],
  ])
  const usedAtMs = new Map<string, number>()
  const pairOf = (a: HearsayNode, b: HearsayNode): string => [a.name, b.name].sort().join()
  const sent: string[] = []
  const received: unknown[] = []
  const outcomes: string[] = []

  function onClose(local: string, remote: string): void {
    const [closer, peer] = [local, remote].map((address) => callers.get(ipOf(address)))
    if (!closer || !peer || (other !== 'today' && closer.version === peer.version)) return
    const pair = pairOf(closer.node, peer.node)
    // The reply to a close, and the close of a duplicate connection, start no call.
    if (world.now - (usedAtMs.get(pair) ?? world.now) < IDLE_MS) return
    const call = remaining.get(closer.version)!.pop()
    if (!call) return
    usedAtMs.set(pair, world.now)
    const [from, to] = call.caller === 'closer' ? [closer.node, peer.node] : [peer.node, closer.node]
    const title = `${call.kind} by the ${call.caller}, ${call.latencies} latencies after a close by ${closer.version}`
    sent.push(title)
    world.schedule(call.latencies * latencyMs, () => {
      const result = call.kind === 'send' ? from.send(to.name, title) : from.request(to.name, 'record', title)
      result.then(
        () => outcomes.push(title),
        ({ code }) => outcomes.push(`${title}: ${code}`),
      )
    })
  }

  const fillers: HearsayNode[] = []
  for (const index of upTo(KEPT_CONNECTIONS)) fillers.push(await cluster.start(`filler-${index}`, 'today'))
  for (const [index, version] of upTo(CALLERS_PER_VERSION)
    .flatMap(() => ['today', other] as const)
    .entries()) {
    const node: HearsayNode = await cluster.start(`caller-${index}`, version, undefined, (transport) =>
      watchCloses(transport, (remote) => onClose(node.address, remote)),
    )
    node.on('message', ({ data }) => data !== 'greeting' && received.push(data))
    node.handle('record', (title) => received.push(title))
    callers.set(ipOf(node.address), { node, version })
    await cluster.finish(Promise.all(fillers.map(({ name }) => node.send(name, 'greeting'))))
  }
  const nodes = [...callers.values()].map(({ node }) => node)
  for (const [index, node] of nodes.entries())
    for (const earlier of nodes.slice(0, index)) {
      await cluster.finish(node.send(earlier.name, 'greeting'))
      usedAtMs.set(pairOf(node, earlier), world.now)
    }
  delayMs = latencyMs
  await cluster.until(() => sent.length === remaining.size * sweep.length, 30 * IDLE_MS)
  await cluster.wait(10_000)
  expect(outcomes.sort()).toEqual(sent.sort())
  expect(received.sort()).toEqual(sent)
})
