// Goal: the `replicas/` records and the ring marks that each commit has saved serve today's restarts, and a rollback.
// Method: their real nodes write them on simulated disks. The formats are those of the manual's protocol pages.
import * as today from '@hearsay/node'
import { importReleased, RELEASE, writersSince } from '@hearsay/test-kit/releases.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { describe, expect, it } from 'vitest'
import type { Version } from '../mixed-cluster.ts'

const KEYS = Array.from({ length: 100 }, (_, at) => `key-${at * 7919}`)
const HOSTS = [0, 1, 2, 3]
const addressOf = (host: number): string => `10.0.0.${host + 1}:7946`

/** The keys of hearsay's items in an entry's `versions` map, which count from "hear" in ASCII. */
const MARK = {
  kept: 0x6865_6175n,
  handover: 0x6865_6177n,
  noData: 0x6865_6178n,
  new: 0x6865_6179n,
  pause: 0x6865_617an,
}

class Hosts extends Simulation {
  /** The program's own data, by host. It outlasts a process, like the `dataDir`. */
  readonly volumes = new Map<number, Set<string>>()
  /** The hooks that have been called with something to do. */
  readonly moved = new Set<'read' | 'write' | 'drop'>()

  async open(version: Version, host: number) {
    const hearsay = version === 'today' ? today : await importReleased<typeof today>(version, 'node')
    const process = this.hosts.at(addressOf(host)).spawn()
    const options = {
      name: `m${host}`,
      join: host === 0 ? [] : [addressOf(0)],
      dataDir: '/data',
      logger: false as const,
    }
    const node = await this.finish(hearsay.createNode({ ...process.options, ...options }))
    const ring = node.ring(hearsay.defineRing('store', { replicationFactor: 3 }))
    const requests = { put: hearsay.defineRequest<string>('put'), has: hearsay.defineRequest<string, boolean>('has') }
    return { node, ring, process, host, ringDesc: hearsay.ringDesc, ...requests }
  }

  /** Starts kept instances with `handover`. All join at once, because a restarted ring needs a majority. */
  async startReplicas(version: Version, hosts: readonly number[]) {
    const members = []
    for (const host of hosts) members.push(await this.open(version, host))
    const joins = members.map(({ node, ring, host, put, has }) => {
      const keys = this.volumes.getOrInsert(host, new Set())
      node.rpc(put).handle((key) => void keys.add(key))
      node.rpc(has).handle((key) => keys.has(key))
      const handover: today.Handover<string> = {
        read: (ranges) => {
          this.moved.add('read')
          return [...keys].filter((key) => ranges.includes(key))
        },
        write: (items) => {
          this.moved.add('write')
          for (const key of items) keys.add(key)
        },
        drop: (ranges) => {
          for (const key of keys) if (ranges.includes(key) && keys.delete(key)) this.moved.add('drop')
        },
      }
      return ring.join({
        tokens: 16,
        keepOnLeave: true,
        handover,
        ...(version === 'today' && { mayFound: host === 0 }),
      })
    })
    await this.finish(Promise.all(joins), 120_000)
    await this.wait(20_000)
    return members
  }
}

const entriesIn = (ring: today.Ring) =>
  ring.instances().map(({ id, tokens, versions }) => ({
    id,
    tokens: tokens.join(),
    marks: Object.fromEntries(Object.entries(MARK).map(([name, key]) => [name, versions.get(key)])),
  }))

describe.each([...writersSince('9e50f358').map((writer) => [writer, 'today'] as const), ['today', RELEASE] as const])(
  'the directories of %s, opened by %s',
  (writer, reader) => {
    it.each(['leave', 'crash'])('restore a ring with handover after a %s of all, without a copy', async (end) => {
      const hosts = new Hosts()
      const writers = await hosts.startReplicas(writer, HOSTS)
      await hosts.finish(Promise.all(KEYS.map((key) => writers[0]!.ring.rpc(writers[0]!.put).quorum(key, key))))
      await hosts.wait(20_000)
      const before = entriesIn(writers[0]!.ring)
      // A value above 2 is the lineage of a layout.
      expect(before.map(({ marks }) => marks.handover! > 2n)).toEqual(HOSTS.map(() => true))
      if (end === 'leave') await hosts.finish(Promise.all(writers.map(({ node }) => node.leave())))
      for (const { process } of writers) process.crash()
      await hosts.wait(3_600_000)

      // An instance that cannot use its record is refilled from the others. A repair only reads, and finds nothing.
      hosts.moved.clear()
      const { ring, has } = (await hosts.startReplicas(reader, HOSTS))[0]!
      expect([...hosts.moved].filter((hook) => hook !== 'read')).toEqual([])
      expect(entriesIn(ring)).toEqual(before)

      // The restored layout can take a further step.
      hosts.moved.clear()
      await hosts.startReplicas(reader, [HOSTS.length])
      expect(hosts.moved).toEqual(new Set(['read', 'write', 'drop']))
      const reads = await hosts.finish(Promise.all(KEYS.map((key) => ring.rpc(has).quorum(key, key, { op: 'read' }))))
      expect(new Set(reads.flat())).toEqual(new Set([true]))
    })

    it('keep the marks of a new instance and of one without data', async () => {
      const hosts = new Hosts()
      const members = [await hosts.open(writer, 0), await hosts.open(writer, 1), await hosts.open(writer, 2)]
      await hosts.finish(members[0]!.ring.join({ tokens: 16, keepOnLeave: true }))
      await hosts.finish(members[1]!.ring.join({ tokens: 16, keepOnLeave: true, state: 'JOINING' }))
      await hosts.finish(members[2]!.ring.join({ tokens: 16, keepOnLeave: false }))
      await hosts.wait(6000)
      const before = entriesIn(members[0]!.ring)
      expect(before).toMatchObject([{ marks: { kept: 1n } }, { marks: { new: 1n } }, { marks: { noData: 1n } }])
      for (const { process } of members.slice(0, 2)) process.crash()
      const { node, ring } = await hosts.open(reader, 0)
      // A snapshot restores only kept entries. The other one comes from its running member.
      expect(entriesIn(ring)).toEqual(before.slice(0, 2))
      await hosts.finish(node.join([addressOf(2)]))
      await hosts.finish(ring.join({ tokens: 16, keepOnLeave: true }))
      await hosts.wait(20_000)
      expect(entriesIn(ring)).toEqual(before)
      // Only the instance without data may be forgotten.
      members[2]!.process.crash()
      await hosts.wait(900_000)
      expect(entriesIn(ring).map(({ id }) => id)).toEqual(['m0', 'm1'])
    })

    it('keep the pauses of a large ring', async () => {
      const hosts = new Hosts()
      const saving = await hosts.open(writer, 0)
      const other = await hosts.open(writer, 1)
      for (let index = 0; index < 32; index++)
        await hosts.finish(other.node.ring('large', { instanceId: `i${index}` }).join({ tokens: 1, keepOnLeave: true }))
      await hosts.wait(30_000)
      const pausesIn = ({ node, ringDesc }: typeof saving) =>
        Array.from(node.kv.get('large', ringDesc)!.entries(), ([, { versions }]) => versions.get(MARK.pause))
      const before = pausesIn(saving)
      expect(before.filter(Boolean)).toHaveLength(32)
      for (const { process } of [saving, other]) process.crash()
      expect(pausesIn(await hosts.open(reader, 0))).toEqual(before)
    })
  },
)
