// Goal: the snapshot features since 9c2d927 open without loss. Method: released nodes write them on a simulated disk.
// Each test first finds its feature in the file, by the format that docs/contributing/wire-formats.md specifies.
import { crc32 } from 'node:zlib'
import { KvStore } from '@hearsay/kv'
import { growOnlySet } from '@hearsay/kv/test/grow-only-set.ts'
import { Memberlist, mimir } from '@hearsay/membership'
import * as today from '@hearsay/node'
import { MemoryDisk } from '@hearsay/persistence/test/memory-disk.ts'
import { Ring, ringDesc } from '@hearsay/ring'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import { MixedCluster } from '../mixed-cluster.ts'

const WRITERS = await Promise.all(
  ([...nightlyOnly('9c2d927', '8a3fc914', '459834f2', 'c45f64cc', '09d4d519'), '0606ba66', RELEASE] as const).map(
    async (release) => [release, await importReleased<typeof today>(release, 'node')] as const,
  ),
)

const SNAPSHOT = 'store.snapshot'
const SAVE_MS = 6000
const HOUR_MS = 3_600_000
const HEADER_BYTES = 17
const FIELD = { key: 1, codec: 3, seal: 12, purgedKey: 13, replacedKey: 14, ownName: 17, isShared: 18 }

/** Returns the values of one protobuf field in all pairs of a snapshot. */
function valuesOf(snapshot: Buffer, field: number): (string | number)[] {
  const values: (string | number)[] = []
  let at = HEADER_BYTES
  const varint = (): number => {
    const byte = snapshot.readUInt8(at++)
    return byte < 128 ? byte : byte - 128 + 128 * varint()
  }
  const take = (length: number): Buffer => {
    at += length
    return snapshot.subarray(at - length, at)
  }
  while (at < snapshot.length - 4)
    for (const end = take(4).readUInt32BE() + at; at < end;) {
      const tag = varint()
      const value = tag % 8 === 0 ? varint() : String(take(tag % 8 === 2 ? varint() : 4))
      if (tag >> 3 === field) values.push(value)
    }
  return values
}

const hasValidChecksum = (file: Buffer): boolean => crc32(file.subarray(0, -4)) === file.readUInt32BE(file.length - 4)

/** A host whose members use one `dataDir` in turn. */
class Machine {
  readonly cluster = new MixedCluster()
  /** The simulator's disk lacks the hard links that patching needs. */
  readonly storage = new MemoryDisk()
  readonly #host = this.cluster.hosts.add('10.0.1.1:7946')

  async start({ createNode }: typeof today, options: today.NodeOptions = {}) {
    const { cluster } = this
    const process = this.#host.spawn()
    // `MemoryDisk` supports only the store's files, so the lock and the others stay on the simulator's disk.
    const diskOf = (path: string) =>
      (/data$|\.snapshot|deletions-/.test(path) ? this.storage : process.options.system).disk
    if (this.storage.files.size === 0) await cluster.finish(process.options.system.disk.mkdir('/data'))
    const disk = new Proxy(this.storage.disk, {
      get: (storage, name) =>
        name in storage ? (path: string, ...rest: unknown[]) => Object(diskOf(path))[name](path, ...rest) : undefined,
    })
    const system = { ...process.options.system, disk }
    // These counters identify dskit's transport.
    if (options.profile === 'mimir')
      Object.assign(process.options.transport, { carriedPackets: { sent() {}, received() {} } })
    const warnings: unknown[] = []
    const warn = (message: string, fields?: { code?: unknown }): void => void warnings.push(fields?.code ?? message)
    const logger = warningLogger(warn)
    const node = await cluster.finish(
      createNode({ name: 'a', dataDir: '/data', logger, ...process.options, system, ...options }),
    )
    const saved = async (): Promise<Buffer> => {
      await cluster.wait(SAVE_MS)
      return Buffer.from(this.storage.files.get(SNAPSHOT)!)
    }
    return { node, kv: node.kv, process, warnings, saved }
  }
}

const registersOf = (kv: KvStore): object =>
  Object.fromEntries(kv.keys().map((key) => [key, Object(kv.get(key)).value]))

describe.each(WRITERS)('a large store of %s', (_, released) => {
  const ballast = 'x'.repeat(100_000)

  /** Returns the snapshot after several patches, and after one more, at which the member crashes. */
  async function patched() {
    const machine = new Machine()
    const purging = { obsoleteEntriesTimeoutMs: 1000, leftIngestersTimeoutMs: 1000 }
    const { kv, saved, process } = await machine.start(released, purging)
    const set = (key: string, value: string | number) => kv.update(key, released.register, (state) => state.set(value))
    await set('ballast', ballast)
    for (const key of ['changed', 'changed-later', 'purged']) await set(key, 1)
    await saved()
    await Promise.all([set('changed', 2), set('added', 1), kv.delete('purged')])
    await saved()
    const before = await saved()
    await set('changed-later', 2)
    const after = await saved()
    process.crash()
    return { machine, before, after }
  }

  it('opens from a patched snapshot, and again in that release after a further change', async () => {
    const { machine, after } = await patched()
    expect(valuesOf(after, FIELD.replacedKey)).toEqual(expect.arrayContaining(['changed', 'changed-later']))
    expect(valuesOf(after, FIELD.purgedKey)).toEqual(['purged'])
    expect(valuesOf(after, FIELD.seal).length).toBeGreaterThan(2)
    expect(hasValidChecksum(after)).toBe(true)

    const written = { ballast, changed: 2, 'changed-later': 2, added: 1 }
    const { kv, warnings, saved, process } = await machine.start(today)
    expect([registersOf(kv), warnings]).toStrictEqual([written, []])
    await kv.update('changed', today.register, (state) => state.set(3))
    await saved()
    process.crash()
    expect(registersOf((await machine.start(released)).kv)).toStrictEqual({ ...written, changed: 3 })
  })

  it('opens from a copy that was taken during patching, with the values from the start of the copy', async () => {
    const { machine, before, after } = await patched()
    // A program such as tar notes the size and reads the first block before the patch, and reads the rest after it.
    const copy = Buffer.concat([before.subarray(0, 4096), after.subarray(4096, before.length)])
    expect(hasValidChecksum(copy)).toBe(false)
    expect(valuesOf(copy, FIELD.replacedKey)).toContain('changed-later')
    expect(valuesOf(copy, FIELD.key)).not.toContain('changed-later')

    machine.storage.files.set(SNAPSHOT, copy)
    const { kv, warnings } = await machine.start(today)
    expect([registersOf(kv), warnings]).toStrictEqual([{ ballast, changed: 2, 'changed-later': 1, added: 1 }, []])
  })
})

it.each(WRITERS)(
  'a value that %s has withheld stays readable and unmerged after an upgrade and a rollback',
  async (release, released) => {
    const machine = new Machine()
    const { cluster } = machine
    const peer = await cluster.start('peer', release)
    peer.kv.declare(growOnlySet)
    const options = { values: [growOnlySet], join: [peer.address] }
    const first = await machine.start(released, options)
    await first.kv.mergeIn('set', growOnlySet, ['old'])
    await first.saved()
    await cluster.finish(first.node.leave())
    await peer.kv.delete('set')
    await cluster.wait(HOUR_MS)
    await peer.kv.mergeIn('set', growOnlySet, ['new'])
    const stale = await machine.start(released, options)
    expect(valuesOf(await stale.saved(), FIELD.codec)).toContain(`hearsay.withheld/${growOnlySet.codecId}`)
    await cluster.finish(stale.node.leave())

    for (const version of [today, released]) {
      const { node, kv, saved } = await machine.start(version, options)
      // Makes this version write the snapshot.
      await kv.update('starts', version.counter, (count) => count.add(1))
      await saved()
      expect(kv.withheld()).toMatchObject([{ key: 'set', value: ['old'] }])
      expect([kv.get('set'), peer.kv.get('set')]).toEqual([['new'], ['new']])
      await cluster.finish(node.leave())
    }
  },
)

it.each(WRITERS)(
  "a ring that %s shared with dskit opens whole, and only the server's entry counts as remembered",
  async (_, released) => {
    const key = 'collectors/ring'
    const machine = new Machine()
    const { cluster } = machine
    // A plain store with a low incarnation stands in for a dskit member.
    const address = '10.0.2.1:7946'
    const server = cluster.hosts.add(address).spawn()
    const { system } = server.options
    const store = new KvStore({ types: [ringDesc], system })
    const member = new Memberlist({
      name: 'go',
      tuning: mimir,
      initialIncarnation: 1,
      logger: false,
      ...server.options,
    })
    await cluster.finish(member.use(store.delegate()).start())
    await cluster.finish(new Ring({ key, store, instance: { id: 'theirs', address }, system }).join())
    const old = await machine.start(released, { profile: 'mimir', join: [address] })
    await cluster.finish(old.node.ring(key, { instanceId: 'ours' }).join())
    const snapshot = await old.saved()
    expect([valuesOf(snapshot, FIELD.ownName), valuesOf(snapshot, FIELD.isShared)]).toEqual([['ours'], [1]])
    for (const process of [server, old.process]) process.crash()

    const { kv, warnings } = await machine.start(today, { profile: 'mimir' })
    expect([kv.get(key, ringDesc)?.names(), kv.remembered(key), warnings]).toEqual([['ours', 'theirs'], ['theirs'], []])
  },
)
