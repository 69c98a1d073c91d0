// Tests a `Memberlist` under faults: slow DNS, early shutdown, unresponsive peers and API misuse. Runs complete members
// on virtual time.
import type { TransportStream } from '@hearsay/transport'
import { encodePacket, encodeStreamMessage, labelHeader, Part } from '@hearsay/wire'
import { defaultVersions } from '@hearsay/wire/internal'
import { describe, expect, it } from 'vitest'
import { Memberlist } from '../src/api/memberlist.ts'
import type { MemberlistOptions } from '../src/options/options.ts'
import { quiet } from './harness.ts'
import { World } from './virtual-world.ts'

const ignore = { onData() {}, onEnd() {}, onClose() {} }
const code = (error: unknown) => (error as { code: unknown }).code

describe('joining', () => {
  it('does not wait for a slow DNS lookup, or for anything else once aborted', async () => {
    const world = new World()
    const network = world.network()
    const a = world.member('a', network)
    await world.finish(a.start())
    const never = () => new Promise<never>(() => {})
    const system = { ...world.system(), resolver: { addresses: never, services: never } }
    const b = world.member('b', network, { system })
    await world.finish(b.start())
    const stop = new AbortController()
    const joining = b.join(['slow.internal', a.address], { signal: stop.signal })
    await world.pass(500)
    expect(b.members()).toHaveLength(2)
    stop.abort()
    expect(await world.finish(joining)).toMatchObject({
      joinedCount: 1,
      seeds: [
        { seed: 'slow.internal', ok: false },
        { seed: a.address, ok: true },
      ],
    })
  })

  it('rejects when it is aborted before the first response', async () => {
    const world = new World()
    const network = world.network()
    const b = world.member('b', network)
    await world.finish(b.start())
    network.cut(b.address, '10.0.0.77:7946')
    const stop = new AbortController()
    const joining = b.join(['10.0.0.77:7946'], { signal: stop.signal }).catch(code)
    await world.pass(100)
    stop.abort()
    expect(await world.finish(joining)).toBe('ABORTED')
  })
})

describe('sending', () => {
  it('rejects an empty payload or one above 20 MiB, which peers would drop silently', async () => {
    const world = new World()
    const [a] = await world.cluster(['a', 'b'], world.network())
    expect(await world.finish(a!.send('b', new Uint8Array(0)).catch(code))).toBe('EMPTY')
    expect(await world.finish(a!.send('b', new Uint8Array(20 * 1024 * 1024 + 1)).catch(code))).toBe('TOO_LARGE')
  })

  it('does not crash the process when it fails and its promise is ignored', async () => {
    const world = new World()
    const a = world.member('a', world.network())
    await world.finish(a.start())
    const lost: unknown[] = []
    const onLost = (error: unknown) => void lost.push(error)
    process.on('unhandledRejection', onLost)
    void a.send('nobody', new Uint8Array(1))
    await world.pass(10)
    await new Promise((resolve) => setTimeout(resolve, 5))
    process.off('unhandledRejection', onLost)
    expect(lost).toEqual([])
  })

  it('times out when the peer never reads', async () => {
    const world = new World()
    const network = world.network()
    // Probes and push/pulls would open streams of their own.
    const a = world.member('a', network, { tuning: { ...quiet, streamTimeoutMs: 1000 } })
    await world.finish(a.start())
    let openCount = 0
    const takeAndNeverRead = (stream: TransportStream): void => {
      openCount++
      stream.receive({ ...ignore, onClose: () => void openCount-- })
    }
    const mute = network.transport('10.0.0.9:7946')
    await mute.listen({
      onPacket() {},
      onDrop() {},
      onStream: takeAndNeverRead,
    })
    const alive = new Part({
      type: 'alive',
      incarnation: 1,
      node: 'mute',
      address: Uint8Array.of(10, 0, 0, 9),
      port: 7946,
      meta: null,
      versions: defaultVersions,
    })
    mute.send(a.address, encodePacket([alive], { compression: 'none', checksum: false }), 'gossip')
    await world.pass(20)
    expect(await world.finish(a.send('mute', new Uint8Array(5)).catch(code))).toBe('SEND_FAILED')
    await world.pass(5)
    expect(openCount).toBe(0)
  })
})

describe('a member', () => {
  it('that is closed during startup leaves nothing running', async () => {
    const world = new World()
    const a = world.member('a', world.network())
    const starting = a.start().catch(code)
    const closing = a.close()
    expect(await world.finish(starting)).toBe('CLOSED')
    await world.finish(closing)
    await world.pass(1000)
    expect(world.pendingCount).toBe(0)
  })

  it('starts only once, and accepts no delegate afterwards', async () => {
    const world = new World()
    const a = world.member('a', world.network())
    await world.finish(a.start())
    expect(() => a.use({})).toThrow(expect.objectContaining({ code: 'ALREADY_STARTED' }))
    expect(await a.start().catch(code)).toBe('ALREADY_STARTED')
  })
})

describe('options', () => {
  it('of the wrong type are reported by path', () => {
    const transport = new World().network().transport()
    const wrong = (options: object) => {
      try {
        new Memberlist(options as MemberlistOptions)
      } catch (error) {
        return (error as { problems?: readonly { path: string }[] }).problems?.map(({ path }) => path)
      }
      return []
    }
    expect(wrong({ name: 7, transport })).toContain('name')
    expect(wrong({ name: 'a' })).toContain('transport')
    expect(wrong({ name: 'a', transport, compression: 'gzip', labelMode: 'x' })).toEqual(['labelMode', 'compression'])
  })
})

describe('inbound traffic monitoring', () => {
  it('checks the transport for pending activity before suspecting a member', async () => {
    const world = new World()
    const network = world.network()
    const transport = network.transport()
    let askedCount = 0
    const counted = Object.assign(transport, {
      activity: () => {
        askedCount++
        return 0
      },
    })
    const a = world.member('a', network, { transport: counted })
    const b = world.member('b', network)
    await world.finish(a.start())
    await world.finish(b.start())
    await world.finish(b.join([a.address]))
    await world.finish(b.close())
    await world.pass(1000)
    expect(askedCount).toBeGreaterThan(0)
  })

  it('warns of a label mismatch once a minute per host, regardless of the source port', async () => {
    const world = new World()
    const network = world.network()
    const warnings: string[] = []
    const logger = { debug() {}, info() {}, error() {}, warn: (text: string) => void warnings.push(text) }
    const a = world.member('a', network, { label: 'blue', logger })
    await world.finish(a.start())
    for (let dial = 0; dial < 20; dial++) {
      const stranger = network.transport(`10.1.0.1:${40_000 + dial}`)
      await stranger.listen({ onPacket() {}, onStream() {}, onDrop() {} })
      const stream = await world.finish(stranger.dial(a.address, { timeoutMs: 100 }))
      stream.receive(ignore)
      stream.write(labelHeader('a'))
      stream.write(
        encodeStreamMessage({ type: 'ping', seqNo: 1, node: 'a', sourceAddress: null, sourcePort: 0, sourceNode: '' }),
      )
      stream.end()
      await world.pass(5)
    }
    expect(warnings).toHaveLength(1)
  })
})

describe('many incomplete stream requests', () => {
  it('share a memory limit, above which the largest is closed', async () => {
    const world = new World()
    const network = world.network()
    const a = world.member('a', network)
    const stranger = network.transport()
    for (const each of [a, { start: () => stranger.listen({ onPacket() {}, onStream() {}, onDrop() {} }) }])
      await world.finish(Promise.resolve(each.start()))
    // A push/pull that declares 64 MiB of application state and sends nearly all of it.
    const header = Buffer.from('0683a44a6f696ec2a54e6f64657300ac5573657253746174654c656ece04000000', 'hex')
    const unfinished = Buffer.concat([header, Buffer.alloc(64 * 1024 * 1024 - 1)])
    const closed: number[] = []
    for (let index = 0; index < 4; index++) {
      const stream = await world.finish(stranger.dial(a.address, { timeoutMs: 100 }))
      stream.receive({ ...ignore, onClose: () => void closed.push(index) })
      stream.write(index === 1 ? unfinished : unfinished.subarray(0, -1))
      await world.pass(5)
      a.assertInvariants()
    }
    expect(closed).toEqual([1])
    expect(a.metrics().drops['too-many-unfinished-bytes']).toBe(1)
    // The memory of the other requests is released once their streams have closed.
    await world.pass(2000)
    expect(closed).toEqual([1, 0, 2, 3])
    const stream = await world.finish(stranger.dial(a.address, { timeoutMs: 100 }))
    stream.receive(ignore)
    stream.write(unfinished)
    await world.pass(5)
    expect(a.metrics().drops['too-many-unfinished-bytes']).toBe(1)
  })
})

describe('a packet full of pings', () => {
  it.each([
    ['ping', () => Part.of({ type: 'ping', seqNo: 1, node: 'a' })],
    [
      'indirect ping',
      () => Part.of({ type: 'indirect-ping', seqNo: 1, node: 'b', target: Uint8Array.of(10, 9, 9, 9), port: 7946 }),
    ],
  ] as const)('causes few packets, since its sender may be forged (%s)', async (_what, make) => {
    const world = new World()
    const network = world.network()
    const a = world.member('a', network)
    const stranger = network.transport()
    await world.finish(Promise.all([a.start(), stranger.listen({ onPacket() {}, onStream() {}, onDrop() {} })]))
    stranger.send(a.address, encodePacket(Array.from({ length: 255 }, make), { compression: 'lzw' }), 'gossip')
    await world.pass(10)
    expect(a.metrics().packetsOut).toBe(8)
    expect(a.metrics().drops).toEqual({ 'too-many-pings': 1 })
  })
})
