// Goal: with the TCP transport, a member whose event-loop turns take 200 ms stays in the cluster and keeps up with
// gossip. Method: real processes with the timeouts of their profiles. The clusters of this file run side by side, since
// they mostly sleep.
import { setTimeout as sleep } from 'node:timers/promises'
import type { NodeOptions } from '@hearsay/node'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import type { GoPeer } from '@hearsay/test-kit/go/go-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { COMMITS, RELEASE } from '@hearsay/test-kit/releases.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { afterAll, beforeAll, describe, it } from 'vitest'
import { buildProgram, type Program } from '../src/busy/build.ts'
import { BusyNode } from '../src/busy/busy-node.ts'
import { authorities, type MemberFiles, member } from '../src/certificates.ts'

const TURN_MS = 200
/**
 * A longer turn means that the machine is overloaded. A probe can then fail over any transport, and a suspicion is
 * correct.
 */
const STARVED_TURN_MS = 500
/** How long the load lasts. */
const SECONDS = Number(process.env.SLOW_MEMBER_SECONDS ?? 15)

/** `DskitPeer` would start with far longer timeouts. */
const dskitDefaults = { 'acquire-writer-timeout': '250ms', 'packet-dial-timeout': '2s', 'packet-write-timeout': '5s' }

let program: Program
let files: MemberFiles

beforeAll(async () => {
  // SLOW_MEMBER_COMMIT runs the same scenarios against an earlier commit.
  program = await buildProgram(process.env.SLOW_MEMBER_COMMIT)
  files = await member((await authorities())[0])
})

afterAll(() => {
  program[Symbol.dispose]()
  files[Symbol.dispose]()
})

const isFailure = (accusation: string): boolean => accusation.startsWith('fail')

/** Kills its processes when it is disposed of. */
class Processes implements AsyncDisposable {
  readonly #all: GoPeer[] = []

  async add<Peer extends GoPeer>(starting: Promise<Peer>): Promise<Peer> {
    const peer = await starting
    this.#all.push(peer)
    return peer
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#all.map((peer) => peer.kill()))
  }
}

describe.concurrent('a slow member among hearsay members', () => {
  const variants: Readonly<Record<string, () => NodeOptions>> = {
    'plain TCP': () => ({}),
    'TLS, with no store traffic to open connections': () => ({ tls: files.tls, kvTraffic: false }),
  }
  for (const [variant, options] of Object.entries(variants))
    it(`stays in the cluster and keeps up with gossip: ${variant}`, async ({ expect, annotate }) => {
      await using processes = new Processes()
      const start = (name: string, join: readonly string[]): Promise<BusyNode> =>
        processes.add(BusyNode.start(program, { name, join, transport: 'tcp', ...options() }))
      const writer = await start('writer', [])
      const others = [await start('a', [writer.address]), await start('b', [writer.address])]
      const slow = await start('slow', [writer.address])
      const all = [writer, ...others, slow]
      await waitFor('every member knows all four', async () =>
        (await Promise.all(all.map((node) => node.metas()))).every((metas) => Object.keys(metas).length === 4),
      )
      // One round of probes, which opens the connections.
      await sleep(3000)
      await Promise.all(all.map((node) => node.beginMeasurement()))

      await slow.slowDown(TURN_MS)
      for (let second = 1; second <= SECONDS; second++) {
        await writer.updateMeta(`${second}`)
        await sleep(1000)
      }

      const accusations = all.flatMap((node) => node.accusations())
      const lastSeen = Number((await slow.metas()).writer)
      const longestTurnMs = Math.max(...(await Promise.all(all.map((node) => node.longestTurnMs()))))
      const { transport, messaging } = await slow.counters()
      await annotate(
        `the writer reported [${writer.accusations()}]; update ${lastSeen} of ${SECONDS} arrived; ` +
          `${messaging.packetsReceived ?? 0} of ${transport.packetsReceived} packets were carried; ` +
          `longest turn ${Math.round(longestTurnMs)} ms`,
      )
      expect.soft(longestTurnMs <= STARVED_TURN_MS ? accusations : accusations.filter(isFailure)).toEqual([])
      expect.soft(lastSeen).toBeGreaterThanOrEqual(SECONDS - 2)
      expect(messaging.packetsReceived).toBeGreaterThan(0.6 * transport.packetsReceived)
      expect(transport.detail?.packets_received_total).toBeGreaterThanOrEqual(transport.packetsReceived)
    })
})

describe.concurrent('a slow member among dskit members', () => {
  for (const isTls of [...nightlyOnly(false), true])
    it(`stays in the cluster and keeps up with their ring: ${isTls ? 'TLS' : 'plain TCP'}`, async ({
      expect,
      annotate,
    }) => {
      await using processes = new Processes()
      const peers: DskitPeer[] = []
      for (const name of ['go-1', 'go-2', 'go-3']) {
        const peer = await processes.add(DskitPeer.start(name, { ...dskitDefaults, ...(isTls && files.flags) }))
        if (peers[0]) await peer.join(peers[0].address)
        peers.push(peer)
      }
      const join = peers.map(({ address }) => address)
      const tls = isTls ? files.tls : undefined
      const slow = await processes.add(BusyNode.start(program, { name: 'slow', profile: 'mimir', join, tls }))

      await slow.beginMeasurement()
      await slow.slowDown(TURN_MS)
      // Each dskit member probes each of the others once in 15 s.
      const count = 4 * (SECONDS + 5)
      for (let index = 0; index < count; index++) {
        await peers[index % peers.length]!.register('ring', `instance-${index}`, [index + 1])
        await sleep(250)
      }

      const known = await slow.instances('ring')
      const logged = (pattern: RegExp): string[] => peers.flatMap((peer) => peer.logged(pattern))
      const [failedProbes, deaths] = [logged(/Suspect slow/), logged(/Marking slow/)]
      await annotate(
        `${failedProbes.length} failed probes, ${deaths.length} deaths, ${known.length} of ${count} instances`,
      )
      expect.soft([...deaths, ...slow.accusations().filter(isFailure)]).toEqual([])
      // A TLS handshake with the slow member occupies one of dskit's three writers for two turns, so dskit may drop a
      // probe.
      if (!isTls && (await slow.longestTurnMs()) <= STARVED_TURN_MS) expect.soft(failedProbes).toEqual([])
      // The slow member lacks the latest changes and any that dskit dropped. With one accept per event-loop turn it
      // would get 35 to 60 %.
      expect(known.length).toBeGreaterThanOrEqual(0.75 * count)
    })
})

describe.concurrent.each([['of the release', COMMITS[RELEASE]]])('a member %s', (_, commit) => {
  it('shares a persistent connection with a current member, and receives every packet', async ({ expect }) => {
    using earlier = await buildProgram(commit)
    await using processes = new Processes()
    const options: NodeOptions = { transport: 'tcp', label: 'mixed' }
    // Each version dials once: the member with the smaller name does.
    const old = await processes.add(BusyNode.start(earlier, { name: 'm', ...options }))
    const start = (name: string): Promise<BusyNode> =>
      processes.add(BusyNode.start(program, { name, join: [old.address], ...options }))
    const all = [old, await start('a'), await start('z')]
    await waitFor('it is connected to both', async () => (await old.counters()).messaging.openConnections >= 2)

    for (const text of ['1', '2', '3']) {
      for (const node of all) await node.updateMeta(text)
      for (const node of all)
        await waitFor(
          'the metadata has spread',
          async () => Object.values(await node.metas()).join('') === text.repeat(3),
        )
      await sleep(1000)
    }

    expect((await old.counters()).messaging.drops).toEqual({})
    expect((await all[1]!.counters()).messaging.packetsSent).toBeGreaterThan(0)
    expect(all.flatMap((node) => node.accusations()).filter(isFailure)).toEqual([])
  })
})
