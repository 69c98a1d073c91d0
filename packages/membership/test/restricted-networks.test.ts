// Members work on networks that drop large datagrams, or all datagrams. Runs complete members on virtual time, with
// transports that filter packets.
import type { MemoryNetwork, Transport } from '@hearsay/transport'
import { Keyring } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import type { Memberlist } from '../src/api/memberlist.ts'
import type { MemberlistOptions } from '../src/options/options.ts'
import { lan } from '../src/types/tuning.ts'
import { seeded } from './harness.ts'
import { World } from './virtual-world.ts'

type PacketFilter = (from: number, to: number, sizeBytes: number) => boolean

const addressOf = (index: number): string => `10.0.0.${index + 1}:7946`
const indexOf = (address: string): number => Number(/(\d+):/.exec(address)![1]) - 1

function filtered(network: MemoryNetwork, index: number, passes: PacketFilter): Transport {
  const transport = network.transport(addressOf(index))
  const send = transport.send.bind(transport)
  transport.send = (to, packet, lane) => {
    if (passes(index, indexOf(to), packet.length)) send(to, packet, lane)
  }
  return transport
}

async function cluster(size: number, passes: PacketFilter, options: Partial<MemberlistOptions> = {}) {
  const world = new World()
  const network = world.network({ delayMs: 1 })
  const members = Array.from({ length: size }, (_, index) =>
    world.member(`m${index}`, network, { tuning: lan, transport: filtered(network, index, passes), ...options }),
  )
  for (const member of members) await world.finish(member.start())
  for (const member of members.slice(1)) await world.finish(member.join([addressOf(0)]))
  await world.until(() => members.every((member) => member.members().length === size), 120_000)
  return { world, members }
}

/** Bytes that do not compress. */
function noise(length: number, seed: number): Uint8Array {
  const random = seeded(seed)
  return Uint8Array.from({ length }, () => Math.floor(random() * 256))
}

/** An MTU of 1,280 without the headers of IPv6 and UDP. */
const MAX_DATAGRAM_BYTES = 1280 - 40 - 8

describe('with an MTU of 1,280 and fragments dropped', () => {
  async function smallMtu(size: number, options?: Partial<MemberlistOptions>) {
    const sizes: number[] = []
    const passes: PacketFilter = (_from, _to, sizeBytes) => {
      sizes.push(sizeBytes)
      return sizeBytes <= MAX_DATAGRAM_BYTES
    }
    return { ...(await cluster(size, passes, options)), largest: () => Math.max(...sizes) }
  }
  const sealed = { label: 'x'.repeat(100), encryption: { keyring: new Keyring([noise(32, 1)]) } }

  it.each([
    ['plain packets', {}],
    ['a label and encryption', sealed],
    ['the padded encryption of protocol 1', { ...sealed, protocolVersion: 1 }],
  ])('metadata of all members spreads within two seconds, with %s', async (_, options) => {
    const { world, members, largest } = await smallMtu(12, { ...options, compression: 'none' })
    await world.pass(10_000)
    for (const [index, member] of members.entries()) void member.updateMeta(noise(150 + 17 * index, index))
    await world.pass(2000)
    expect(members.flatMap((member) => member.members()).filter(({ meta }) => meta.length === 0)).toHaveLength(0)
    expect(largest()).toBeLessThanOrEqual(MAX_DATAGRAM_BYTES)
    expect(largest()).toBeGreaterThan(MAX_DATAGRAM_BYTES - 50)
  })

  it('a broadcast arrives whatever its size', async () => {
    const { world, members } = await smallMtu(2)
    const received = new Set<number>()
    members[1]!.on('message', ({ payload }) => received.add(payload.length))
    const lengths = Array.from({ length: 200 }, (_, index) => 1210 + index)
    for (const length of lengths) members[0]!.broadcast(`key-${length}`, noise(length, length))
    await world.pass(5000)
    expect([...received].sort()).toEqual(lengths)
  })
})

describe('packetSizeBytes', () => {
  it('does not limit a payload that is sent as one packet', async () => {
    const { world, members } = await cluster(2, () => true)
    const received: number[] = []
    members[1]!.on('message', ({ payload }) => received.push(payload.length))
    expect(members[0]!.maxPacketPayloadBytes).toBe(1390)
    await world.finish(members[0]!.send('m1', noise(1390, 1), { reliable: false }))
    await world.pass(10)
    expect(received).toEqual([1390])
  })

  it.each([600, 1400])('fills packets to %i bytes', async (packetSizeBytes) => {
    let largest = 0
    const measure: PacketFilter = (_from, _to, sizeBytes) => {
      largest = Math.max(largest, sizeBytes)
      return true
    }
    const { world, members } = await cluster(3, measure, { packetSizeBytes, compression: 'none' })
    for (let key = 0; key < 100; key++) members[0]!.broadcast(`key-${key}`, noise(40, key))
    await world.pass(2000)
    expect(largest).toBeLessThanOrEqual(packetSizeBytes)
    expect(largest).toBeGreaterThan(packetSizeBytes - 50)
  })

  it('does not block an alive message that exceeds it', async () => {
    const { world, members } = await cluster(3, () => true, { packetSizeBytes: 512 })
    await world.pass(10_000)
    void members[0]!.updateMeta(noise(512, 1))
    await world.pass(300)
    expect(members.map((member) => member.member('m0')!.meta.length)).toEqual([512, 512, 512])
  })
})

describe('a leave', () => {
  function eventsAbout(name: string, members: readonly Memberlist[]): string[][] {
    return members.map((member) => {
      const types: string[] = []
      member.on('member', (event) => {
        if (event.member.name === name && event.type !== 'join' && event.type !== 'reap') types.push(event.type)
      })
      return types
    })
  }

  it.each<[string, PacketFilter]>([
    ['UDP is blocked', () => false],
    ['the member cannot send UDP', (from) => from !== 0],
    ['the member cannot receive UDP', (_from, to) => to !== 0],
    ['one other member has no UDP', (from, to) => from !== 3 && to !== 3],
  ])('is reported as a leave by every member when %s', async (_, passes) => {
    for (const runningMs of [0, 20_000]) {
      const { world, members } = await cluster(5, passes)
      await world.pass(runningMs)
      const [leaver, ...others] = members
      const events = eventsAbout('m0', others)
      await world.finish(leaver!.leave(), 2000)
      await world.finish(leaver!.close())
      await world.pass(60_000)
      expect(events).toEqual(others.map(() => ['leave']))
    }
  })

  it('opens no stream when packets arrive', async () => {
    const { world, members } = await cluster(5, () => true)
    await world.pass(10_000)
    const pushPulls = () => members[0]!.metrics().pushPullsInitiated
    // Leaves just after a periodic push/pull, so that the next one cannot fall into the leave.
    const expected = pushPulls() + 1
    await world.until(() => pushPulls() === expected, lan.pushPull.intervalMs)
    await world.finish(members[0]!.leave(), 500)
    expect(pushPulls()).toBe(expected)
  })

  it('waits at most two seconds for a member that does not answer at all', async () => {
    const world = new World()
    const network = world.network({ delayMs: 1 })
    const [a, b] = await world.cluster(['a', 'b', 'c'], network)
    network.cut(a!.address, b!.address, 'both')
    expect(await world.finish(a!.leave(), 2000)).toBe('transmitted')
  })
})

it('the warning about blocked UDP names the TCP transport', async () => {
  const { world, members } = await cluster(2, () => false)
  await world.pass(30_000)
  expect(members[0]!.problems()).toEqual([
    { code: 'HEARSAY_PACKETS_BLOCKED', message: expect.stringContaining('use tcpTransport() on all members') },
  ])
})
