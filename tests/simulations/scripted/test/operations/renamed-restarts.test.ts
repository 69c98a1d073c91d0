// Goal: a crashed member that restarts on its port under a new name delays no call and costs no saved change.
// Method: whole nodes with default names on virtual time.
import { createNode, type HearsayNode } from '@hearsay/node'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { scene } from '@hearsay/test-kit/simulation/sharding-scene.ts'
import type { Transport, TransportStream } from '@hearsay/transport'
import { expect, it } from 'vitest'

const keys = upTo(40).map(String)
const unnamed = { name: undefined }

it.each([2, 3, 10])('ring requests among %i members succeed within 0.5 s of each restart', async (size) => {
  const cluster = new Cluster()
  const survivors: Member[] = []
  const start = async (host: string) => {
    const member = await cluster.start(host, survivors[0], unnamed)
    member.node.handle('echo', (body) => body)
    await cluster.finish(member.node.ring('work').join())
    return member
  }
  for (const index of upTo(size - 1)) survivors.push(await start(`m${index}`))
  await start('crashing')
  await cluster.wait(5000)
  for (const downMs of [0, 300, 2500, 0]) {
    cluster.crash('crashing')
    await cluster.wait(downMs)
    const restarted = await start('crashing')
    for (const { node } of [survivors.at(-1)!, restarted]) {
      const answers = Promise.all(keys.map((key) => node.ring('work').request(key, 'echo', key)))
      expect(await cluster.finish(answers, 500)).toEqual(keys)
    }
    await cluster.wait(500)
  }
})

it('ends the old name within 0.5 s of a reboot, which resets a connection only when it is next used', async () => {
  const cluster = new Cluster()
  let isRebooting = false
  const halfOpen = (stream: TransportStream): TransportStream => {
    let reset: (() => void) | undefined
    return {
      remote: stream.remote,
      end: () => stream.end(),
      destroy: () => stream.destroy(),
      write: (bytes) => void (reset ? cluster.world.schedule(50, reset) : stream.write(bytes)),
      receive: (handler) =>
        stream.receive({
          onData: (chunk) => handler.onData(chunk),
          onEnd: () => isRebooting || handler.onEnd(),
          onClose(error) {
            if (isRebooting) reset = () => handler.onClose(error)
            else handler.onClose(error)
          },
        }),
    }
  }
  const wrap = ({ transport }: { transport: Transport }): Transport => {
    const [dial, listen] = [transport.dial.bind(transport), transport.listen.bind(transport)]
    transport.dial = (...args) => dial(...args).then(halfOpen)
    transport.listen = (handler) =>
      listen({
        onPacket: (from, bytes) => handler.onPacket(from, bytes),
        onStream: (stream) => handler.onStream(halfOpen(stream)),
        onDrop() {},
      })
    return transport
  }
  const a = await cluster.start('a', undefined, { sidecar: { wrap } })
  const old = await cluster.start('b', a, unnamed)
  await cluster.finish(a.node.send(old.node.name, 'hello'))
  await cluster.wait(5000)
  isRebooting = true
  cluster.crash('b')
  await cluster.wait(10)
  isRebooting = false
  const restarted = await cluster.start('b', a, unnamed)
  await cluster.wait(500)
  expect([a, restarted].map(({ node }) => node.member(old.node.name)?.status)).toEqual(['dead', 'dead'])
})

it('sharded state keeps every saved change in a crash loop', async () => {
  const { cluster, start, save, finish } = scene()
  const options = { save }
  const [a, b] = [await start('a', options, unnamed), await start('b', options, unnamed)]
  const restart = () => start('c', options, { ...unnamed, join: [a.node.address] })
  await restart()
  for (const round of upTo(4)) {
    await cluster.wait(2500)
    cluster.crash('c')
    await cluster.wait(300)
    await restart()
    await finish(Promise.all(keys.map((key) => a.rooms.for(key).append(round))), 2000)
  }
  await cluster.wait(30_000)
  expect(await finish(Promise.all(keys.map((key) => b.rooms.for(key).read())))).toEqual(keys.map(() => upTo(4)))
  expect([...a.warnings, ...b.warnings]).toEqual([])
})

it.each([1, 2, 3])(
  'a member survives another that advertises its address and opens connections, seed %i',
  async (seed) => {
    const cluster = new Cluster(seed)
    const start = (name: string, host: number, advertised = host, seedHost = 1) => {
      const { options } = cluster.hosts.add(hostAddress(host)).spawn()
      const { transport } = options
      // As with the TCP transport, packets use the open connections.
      Object.defineProperty(transport, 'carriedPackets', { value: { sent() {}, received() {} } })
      const listen = transport.listen.bind(transport)
      transport.listen = async (handler) => ({ ...(await listen(handler)), advertised: `10.0.0.${advertised}:7946` })
      return cluster.finish(
        createNode({ ...options, name, join: host > 1 ? [`10.0.0.${seedHost}:7946`] : [], logger: false }),
      )
    }
    const deaths: string[] = []
    const watch = (node: HearsayNode) =>
      node.on('member', ({ type, member }) => type === 'fail' && deaths.push(member.name))
    watch(await start('a', 1))
    watch(await start('holder', 3))
    await cluster.wait(3000)
    const mistaken = await start('mistaken', 4, 3)
    // This member learns of the mistaken one before the holder.
    watch(await start('b', 2, 2, 4))
    for (const name of ['a', 'b']) await cluster.finish(mistaken.send(name, 'hello'))
    await cluster.wait(60_000)
    expect(deaths.filter((name) => name !== 'mistaken')).toEqual([])
  },
)
