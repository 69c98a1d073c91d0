// Goal: a released process whose forwarded address has passed to its successor causes no storm of probes. It ignores
// the packets that its peers copy to its connections, so it stays suspect for as long as it sends.
import { expect, it } from 'vitest'
import * as today from '../../apps/node/src/index.ts'
import type { HostProcess } from '../../packages/simulator/src/index.ts'
import type { TransportHandler } from '../../packages/transport/src/index.ts'
import { importReleased } from '../kit/releases.ts'
import { Simulation } from '../kit/simulation/simulation.ts'

const PEERS = 4
const OVERLAP_S = 30
/** A peer probes once a second, gossips five times, and sometimes relays a ping or probes the suspect. */
const MAX_PACKETS = 10 * PEERS * OVERLAP_S

it('peers send few packets to the former address of a process of 459834f2 that still sends', async () => {
  const cluster = new Simulation()
  const released = await importReleased<typeof today>('459834f2', 'node')
  let target: TransportHandler
  let packets = 0
  const processes: HostProcess[] = []
  const { advertised } = await cluster.finish(
    cluster.network.transport('10.9.0.1:7946').listen({
      onPacket(from, bytes) {
        // A storm grows exponentially, so the test would not end.
        if (++packets > MAX_PACKETS) for (const process of processes) process.crash()
        target.onPacket(from, bytes)
      },
      onStream: (stream) => target.onStream(stream),
      onDrop() {},
    }),
  )
  const peers: today.HearsayNode[] = []
  function start(name: string, { createNode }: typeof today, isForwarded: boolean) {
    const process = cluster.hosts.add().spawn()
    processes.push(process)
    const { options } = process
    const listen = options.transport.listen.bind(options.transport)
    if (isForwarded)
      options.transport.listen = async (handler) => {
        target = handler
        return { ...(await listen(handler)), advertised }
      }
    const join = peers.slice(0, 1).map(({ address }) => address)
    return cluster.finish(createNode({ name, join, logger: false, ...options }))
  }
  while (peers.length < PEERS) peers.push(await start(`peer${peers.length}`, today, false))
  for (const peer of peers) await cluster.finish(peer.topic('events').subscribe(() => {}))
  const old = await start('old', released, true)
  await cluster.wait(5000)
  await cluster.finish(old.topic('events').publish('connected'))

  await start('successor', today, true)
  packets = 0
  for (let sent = 0; sent < 10 * OVERLAP_S; sent++) {
    void old.topic('events').publish(sent)
    await cluster.wait(100)
  }
  expect(packets).toBeLessThanOrEqual(MAX_PACKETS)
  expect(peers.map((peer) => peer.member('successor')?.status)).toEqual(peers.map(() => 'alive'))
})
