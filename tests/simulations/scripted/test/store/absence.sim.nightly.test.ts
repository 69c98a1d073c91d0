// Goal: data deleted during a member's absence stays deleted, and no write is lost.
// Method: whole nodes in the simulator, with the default retention of five minutes.

import { growOnlySet } from '@hearsay/kv/test/grow-only-set.ts'
import {
  counter,
  createNode,
  defineKey,
  type HearsayNode,
  lastWriterMap,
  type NodeOptions,
  orSet,
  register,
} from '@hearsay/node'
import type { Host, HostProcess } from '@hearsay/simulator'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { losesWrites } from '@hearsay/test-kit/simulation/leaving.ts'
import { codeLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'

const MINUTE_MS = 60_000
const DAY_MS = 24 * 60 * MINUTE_MS
/** A deleted key is purged after one to two retention times. */
const ABSENCE_MS = 11 * MINUTE_MS

/** Numbered members with a data directory. */
class Replicas extends Simulation {
  readonly warnings: string[] = []
  readonly #running = new Map<number, { readonly node: HearsayNode; readonly process: HostProcess }>()
  readonly #options: NodeOptions
  #clockOffsetMs = 0

  constructor(seed = 1, options: NodeOptions = {}) {
    super(seed, (random) => 0.1 + 5 * random)
    this.#options = options
  }

  get nodes(): HearsayNode[] {
    return [...this.#running.values()].map(({ node }) => node)
  }

  node(id: number): HearsayNode {
    return this.#running.get(id)!.node
  }

  /** Starts members at one instant. Returns what each of them read when `createNode` resolved. */
  start(ids: readonly number[], seeds: readonly number[] = [1, 2, 3], hasDataDir = true): Promise<Contents[]> {
    const logger = codeLogger(this.warnings)
    const start = async (id: number): Promise<Contents> => {
      const process = this.#host(id).spawn()
      const dataDir = hasDataDir ? '/data' : undefined
      const node = await createNode({
        ...this.#options,
        ...process.options,
        name: `m${id}`,
        join: seeds.map(hostAddress),
        dataDir,
        logger,
      })
      this.#running.set(id, { node, process })
      return contentsOf(node)
    }
    return this.finish(Promise.all(ids.map(start)))
  }

  async stop(how: 'leave' | 'crash', ...ids: readonly number[]): Promise<void> {
    for (const id of ids) {
      const { node, process } = this.#running.get(id)!
      this.#running.delete(id)
      if (how === 'leave') await this.finish(node.leave())
      process.crash()
    }
  }

  pause(id: number, durationMs: number): void {
    this.#running.get(id)!.process.pause(durationMs)
  }

  cut(left: readonly number[], right: readonly number[]): void {
    for (const a of left) for (const b of right) this.network.cut(hostAddress(a), hostAddress(b), 'both')
  }

  /** Days of probes would take minutes to simulate, so the wall clocks skip what is beyond {@link ABSENCE_MS}. */
  override async wait(durationMs: number): Promise<void> {
    const skippedMs = Math.max(0, durationMs - ABSENCE_MS)
    this.#clockOffsetMs += skippedMs
    for (const host of this.hosts.all) host.jumpClock(skippedMs)
    await super.wait(durationMs - skippedMs)
  }

  /** Records the contents that the running members read at each change from now on. */
  watch(): Contents[] {
    const seen: Contents[] = []
    for (const node of this.nodes) node.kv.on('change', () => seen.push(contentsOf(node)))
    return seen
  }

  #host(id: number): Host {
    const isNew = this.hosts.all.every(({ address }) => address !== hostAddress(id))
    const host = this.hosts.at(hostAddress(id))
    if (isNew) host.jumpClock(this.#clockOffsetMs)
    return host
  }
}

function expectEverywhere({ nodes, warnings }: Replicas, expected: Contents): void {
  expect(nodes.map(contentsOf)).toEqual(nodes.map(() => expected))
  expect(warnings).not.toContain('HEARSAY_DELETIONS_UNKNOWN')
  expect(warnings).not.toContain('HEARSAY_VALUE_REFUSED')
}

/** Maps each name to the value types that contain it. */
type Contents = Readonly<Record<string, string>>

const WHOLE = 'key register map set counter'
const holding = (...names: readonly string[]): Contents => Object.fromEntries(names.map((name) => [name, WHOLE]))

function contentsOf({ kv }: HearsayNode): Contents {
  const found: Record<string, string> = {}
  const note = (name: unknown, kind: string): void => {
    found[`${name}`] = `${found[`${name}`] ?? ''} ${kind}`.trim()
  }
  const under = (prefix: string): string[] => kv.keys(prefix).map((key) => key.slice(prefix.length))
  for (const name of under('key/')) if (kv.get(`key/${name}`, register)?.value) note(name, 'key')
  for (const name of under('register/')) if (kv.get(`register/${name}`, register)?.value) note(name, 'register')
  for (const [name] of kv.get('map', lastWriterMap) ?? []) note(name, 'map')
  for (const name of kv.get('set', orSet) ?? []) note(name, 'set')
  for (const name of under('counter/')) if (kv.get(`counter/${name}`, counter)?.value) note(name, 'counter')
  return found
}

/** Writes a name into a key of every value type. */
async function write({ kv }: HearsayNode, name: string): Promise<void> {
  await kv.update(`key/${name}`, register, (state) => state.set(true))
  await kv.update(`register/${name}`, register, (state) => state.set(true))
  await kv.update('map', lastWriterMap, (state) => state.set(name, true))
  await kv.update('set', orSet, (state) => state.add(name))
  await kv.update(`counter/${name}`, counter, (state) => state.add(5))
}

async function remove({ kv }: HearsayNode, name: string): Promise<void> {
  await kv.delete(`key/${name}`)
  await kv.update(`register/${name}`, register, (state) => state.clear())
  await kv.update('map', lastWriterMap, (state) => state.delete(name))
  await kv.update('set', orSet, (state) => state.delete(name))
  await kv.update(`counter/${name}`, counter, (state) => state.clear())
}

/** Three members that have saved these names, which the last member wrote. */
async function clusterWith(names: readonly string[], seed?: number): Promise<Replicas> {
  const cluster = new Replicas(seed)
  await cluster.start([1, 2, 3])
  await cluster.wait(5000)
  for (const name of names) await cluster.finish(write(cluster.node(3), name))
  await cluster.wait(7000)
  expectEverywhere(cluster, holding(...names))
  return cluster
}

/** Deletes a name and waits. The write of `new` at the end makes the map and the set drop their tombstones. */
async function deleteAndForget(cluster: Replicas, id: number, name: string, absenceMs = ABSENCE_MS): Promise<void> {
  await cluster.finish(remove(cluster.node(id), name))
  await cluster.wait(1000)
  await cluster.wait(absenceMs)
  await cluster.finish(write(cluster.node(id), 'new'))
  await cluster.wait(7000)
}

const withName = (seen: readonly Contents[], name: string): Contents[] => seen.filter((contents) => name in contents)

describe('a member that was stopped', () => {
  it.each([
    ['leave', 10 * MINUTE_MS],
    ...nightlyOnly(['crash', 10 * MINUTE_MS], ['leave', 3 * DAY_MS]),
    ['crash', 3 * DAY_MS],
  ] as const)('by a %s for %i ms does not resurrect deleted data', async (how, absenceMs) => {
    const cluster = await clusterWith(['kept', 'gone'])
    await cluster.stop(how, 3)
    await deleteAndForget(cluster, 1, 'gone', absenceMs)
    const seen = cluster.watch()
    expect(await cluster.start([3])).toEqual([holding('kept', 'new')])
    await cluster.wait(2 * MINUTE_MS)
    expectEverywhere(cluster, holding('kept', 'new'))
    expect(withName(seen, 'gone')).toEqual([])
  })

  it.each([true, false])(
    'does not resurrect deleted data after all other members were replaced (dataDir: %s)',
    async (hasDataDir) => {
      const cluster = await clusterWith(['kept', 'gone'])
      await cluster.stop('leave', 3)
      await deleteAndForget(cluster, 1, 'gone')
      const replacements = hasDataDir ? [1, 2] : [4, 5]
      const seeds = [1, 2, 3, 4, 5]
      for (const [index, id] of replacements.entries()) {
        await cluster.stop('leave', index + 1)
        await cluster.start([id], seeds, hasDataDir)
      }
      const seen = cluster.watch()
      expect(await cluster.start([3], seeds)).toEqual([holding('kept', 'new')])
      await cluster.wait(2 * MINUTE_MS)
      expectEverywhere(cluster, holding('kept', 'new'))
      expect(withName(seen, 'gone')).toEqual([])
    },
  )

  it('does not resurrect deleted data if the other members were replaced soon after the deletion', async () => {
    const cluster = await clusterWith(['kept', 'gone'])
    await cluster.stop('leave', 3)
    await cluster.finish(remove(cluster.node(1), 'gone'))
    await cluster.start([4, 5], [1], false)
    await cluster.stop('leave', 1, 2)
    expect(await cluster.start([3], [4])).toEqual([holding('kept')])
    await cluster.wait(2 * MINUTE_MS)
    expectEverywhere(cluster, holding('kept'))
  })

  it.each([1, 2, ...nightlyOnly(3, 4, 5, 6, 7, 8)])(
    'does not resurrect deleted data when two members return together, seed %i',
    async (seed) => {
      const cluster = await clusterWith(['kept', 'gone'], seed)
      await cluster.stop('leave', 3, 2)
      await deleteAndForget(cluster, 1, 'gone')
      const seen = cluster.watch()
      const seeds = seed % 2 === 0 ? [1, 2, 3] : [3, 2, 1]
      expect(await cluster.start([2, 3], seeds)).toEqual([holding('kept', 'new'), holding('kept', 'new')])
      await cluster.wait(2 * MINUTE_MS)
      expectEverywhere(cluster, holding('kept', 'new'))
      expect(withName(seen, 'gone')).toEqual([])
    },
  )

  it.each([1, ...nightlyOnly(2, 3, 4)])(
    'does not expose deleted data to a new member that starts at the same time, seed %i',
    async (seed) => {
      const cluster = await clusterWith(['kept', 'gone'], seed)
      await cluster.stop('leave', 3, 2)
      await deleteAndForget(cluster, 1, 'gone')
      expect(withName(await cluster.start([2, 3, 4], [3, 2, 1]), 'gone')).toEqual([])
      const seen = cluster.watch()
      await cluster.wait(10_000)
      expectEverywhere(cluster, holding('kept', 'new'))
      expect(withName(seen, 'gone')).toEqual([])
    },
  )

  it('resurrects nothing and keeps its new writes when it starts before its seeds are reachable', async () => {
    const cluster = await clusterWith(['kept', 'gone'])
    await cluster.stop('crash', 3)
    await deleteAndForget(cluster, 1, 'gone')
    const seen = cluster.watch()
    cluster.cut([3], [1, 2])
    await cluster.start([3])
    await cluster.finish(write(cluster.node(3), 'alone'))
    await cluster.wait(2 * MINUTE_MS)
    cluster.network.heal()
    await cluster.wait(3 * MINUTE_MS)
    expectEverywhere(cluster, holding('kept', 'new', 'alone'))
    expect(withName(seen, 'gone')).toEqual([])
  })

  it('keeps the writes and deletions that it had not yet replicated', async () => {
    const cluster = await clusterWith(['kept', 'gone', 'gone-there'])
    cluster.cut([3], [1, 2])
    await cluster.finish(write(cluster.node(3), 'unspread'))
    await cluster.finish(remove(cluster.node(3), 'gone-there'))
    await cluster.wait(6000)
    await cluster.stop('crash', 3)
    await deleteAndForget(cluster, 1, 'gone')
    cluster.network.heal()
    expect(await cluster.start([3])).toEqual([holding('kept', 'new', 'unspread')])
    await cluster.wait(MINUTE_MS)
    expectEverywhere(cluster, holding('kept', 'new', 'unspread'))
  })

  it('does not resurrect an overwritten value after the newer value has expired', async () => {
    const cluster = await clusterWith(['kept', 'gone'])
    const { kv } = cluster.node(3)
    const soon = { ttlMs: 30_000 }
    await cluster.stop('crash', 1)
    await cluster.finish(
      Promise.all([
        kv.update('key/gone', register, (state) => state.set(true, soon)),
        kv.update('register/gone', register, (state) => state.set(true, soon)),
        kv.update('map', lastWriterMap, (state) => state.set('gone', true, soon)),
        kv.update('set', orSet, (state) => state.add('gone', soon)),
        kv.update('counter/gone', counter, (state) => state.add(1, soon)),
      ]),
    )
    await cluster.wait(ABSENCE_MS)
    await cluster.finish(write(cluster.node(3), 'new'))
    await cluster.start([4], [3], false)
    await cluster.stop('leave', 2, 3)
    expect(await cluster.start([1], [4])).toEqual([holding('kept', 'new')])
    await cluster.wait(MINUTE_MS)
    expectEverywhere(cluster, holding('kept', 'new'))
  })
})

describe('an outage longer than the tombstone retention', () => {
  it('caused by a partition preserves the deletions and writes of both sides', async () => {
    const cluster = await clusterWith(['kept', 'gone-left', 'gone-right', 'again'])
    cluster.cut([1, 2], [3])
    await cluster.finish(remove(cluster.node(1), 'gone-left'))
    await cluster.finish(remove(cluster.node(1), 'again'))
    await cluster.finish(remove(cluster.node(3), 'gone-right'))
    await cluster.wait(ABSENCE_MS)
    await cluster.finish(write(cluster.node(2), 'left'))
    await cluster.finish(write(cluster.node(2), 'again'))
    await cluster.finish(write(cluster.node(3), 'right'))
    await cluster.wait(1000)
    const seen = cluster.watch()
    cluster.network.heal()
    await cluster.wait(3 * MINUTE_MS)
    expectEverywhere(cluster, holding('kept', 'left', 'right', 'again'))
    expect(withName(withName(seen, 'gone-left'), 'gone-right')).toEqual([])
  })

  it.each(['cleared', 'deleted'])(
    'caused by a partition preserves increments made on one side after the other side %s the counter',
    async (how) => {
      const cluster = await clusterWith(['hits'])
      cluster.cut([1, 2], [3])
      const { kv } = cluster.node(1)
      await cluster.finish(
        how === 'deleted' ? kv.delete('counter/hits') : kv.update('counter/hits', counter, (state) => state.clear()),
      )
      await cluster.wait(ABSENCE_MS)
      await cluster.finish(cluster.node(3).kv.update('counter/hits', counter, (state) => state.add(3)))
      cluster.network.heal()
      await cluster.wait(3 * MINUTE_MS)
      expect(cluster.nodes.map((node) => node.kv.get('counter/hits', counter)?.value)).toEqual([3, 3, 3])
    },
  )

  it('caused by a process pause preserves the deletions and writes of both sides', async () => {
    const cluster = await clusterWith(['kept', 'gone', 'gone-there'])
    await cluster.finish(Promise.all([write(cluster.node(3), 'last'), remove(cluster.node(3), 'gone-there')]))
    cluster.pause(3, ABSENCE_MS + 2 * MINUTE_MS)
    await cluster.wait(MINUTE_MS)
    await deleteAndForget(cluster, 1, 'gone')
    const seen: Contents[] = []
    for (const node of [cluster.node(1), cluster.node(2)]) node.kv.on('change', () => seen.push(contentsOf(node)))
    await cluster.wait(4 * MINUTE_MS)
    expectEverywhere(cluster, holding('kept', 'new', 'last'))
    expect(withName(seen, 'gone')).toEqual([])
  })
})

describe('no stored data is lost', () => {
  it('when the whole cluster restarts days later', async () => {
    const cluster = await clusterWith(['a', 'b'])
    await cluster.stop('crash', 1, 2, 3)
    await cluster.wait(3 * DAY_MS)
    expect(await cluster.start([1, 2, 3])).toEqual([1, 2, 3].map(() => holding('a', 'b')))
    await cluster.wait(2 * MINUTE_MS)
    expectEverywhere(cluster, holding('a', 'b'))
  })

  it('when members stop and start one by one, the one with the oldest snapshot first', async () => {
    const cluster = await clusterWith(['kept', 'gone'])
    await cluster.stop('leave', 3)
    await deleteAndForget(cluster, 1, 'gone')
    await cluster.stop('leave', 2)
    await cluster.finish(write(cluster.node(1), 'last'))
    await cluster.stop('leave', 1)
    for (const id of [3, 2, 1]) {
      await cluster.wait(ABSENCE_MS)
      await cluster.start([id])
      await cluster.finish(write(cluster.node(id), `from-${id}`))
    }
    await cluster.wait(MINUTE_MS)
    expectEverywhere(cluster, holding('kept', 'new', 'last', 'from-1', 'from-2', 'from-3'))
  })

  it('when a member with an empty dataDir starts first', async () => {
    const cluster = await clusterWith(['a', 'b'])
    await cluster.stop('leave', 1, 2, 3)
    await cluster.start([4], [4])
    await cluster.finish(write(cluster.node(4), 'gone'))
    await deleteAndForget(cluster, 4, 'gone')
    await cluster.start([1, 2, 3], [4])
    await cluster.wait(2 * MINUTE_MS)
    expectEverywhere(cluster, holding('a', 'b', 'new'))
  })

  it('when two unrelated clusters are joined', async () => {
    const cluster = await clusterWith(['a', 'gone'])
    await cluster.start([4, 5], [4])
    await cluster.finish(write(cluster.node(4), 'b'))
    await deleteAndForget(cluster, 1, 'gone')
    await cluster.finish(cluster.node(4).join([hostAddress(1)]))
    await cluster.wait(2 * MINUTE_MS)
    expectEverywhere(cluster, holding('a', 'b', 'new'))
  })
})

describe('custom types', () => {
  it('warn if a stale value that was restored without peers reaches a member that has run for long', async () => {
    const cluster = new Replicas()
    await cluster.start([2], [])
    cluster.node(2).kv.declare(growOnlySet)
    await cluster.finish(cluster.node(2).kv.mergeIn('set', growOnlySet, ['old']))
    await cluster.stop('leave', 2)
    await cluster.start([3], [], false)
    await cluster.wait(ABSENCE_MS)
    await cluster.start([2], [])
    cluster.node(2).kv.declare(growOnlySet)
    expect(cluster.warnings).not.toContain('HEARSAY_DELETIONS_UNKNOWN')
    await cluster.finish(cluster.node(2).join([hostAddress(3)]))
    expect(cluster.warnings).toContain('HEARSAY_DELETIONS_UNKNOWN')
  })

  it('are confirmed at a leave although they exceed one comparison of anti-entropy', async () => {
    const count = 256
    const cluster = new Replicas()
    await cluster.start([1, 2], [1], false)
    for (let index = 0; index < count; index++) {
      const type = { ...growOnlySet, codecId: `type ${index}` }
      for (const { kv } of cluster.nodes) kv.declare(type)
      await cluster.finish(cluster.node(1).kv.mergeIn(type.codecId, type, ['a']))
    }
    expect(await losesWrites(cluster.stop('leave', 1))).toBe(false)
    expect(cluster.node(2).kv.keys()).toHaveLength(count)
  })
})

describe.each([1, ...nightlyOnly(2, 3)])('a deleted key of a custom type without writtenAfter (seed %i)', (seed) => {
  const keyOf = (node: HearsayNode) => node.kv.key(defineKey('tags', { type: growOnlySet }))

  async function written({ hasDataDir = false, crashes = 0, isGossip = false } = {}): Promise<Replicas> {
    const cluster = new Replicas(seed, isGossip ? { replication: 'gossip' } : {})
    await cluster.start([1, 2, 3], [1], hasDataDir)
    // With a dataDir, each crash puts the incarnation further ahead of the clock.
    for (let count = 0; count < crashes; count++) {
      await cluster.stop('crash', 3)
      await cluster.start([3], [1], hasDataDir)
    }
    await cluster.finish(cluster.nodes.map(keyOf)[0]!.update(() => ['old']))
    await cluster.wait(2000)
    return cluster
  }

  it.each([true, ...nightlyOnly(false)])(
    'stays deleted after a partition of six minutes and a join (written on the other side: %s)',
    async (isWritten) => {
      const cluster = await written()
      cluster.cut([1, 2], [3])
      await cluster.finish(keyOf(cluster.node(1)).delete())
      await cluster.wait(MINUTE_MS)
      if (isWritten) await cluster.finish(keyOf(cluster.node(3)).update(() => ['unaware']))
      await cluster.wait(5 * MINUTE_MS)
      cluster.network.heal()
      await cluster.start([4], [1, 3], false)
      const keys = cluster.nodes.map(keyOf)
      await cluster.wait(4.5 * MINUTE_MS)
      expect(keys.map((key) => key.get())).toEqual([[], [], [], []])
      await cluster.finish(keyOf(cluster.node(4)).update(() => ['new']))
      await cluster.wait(1000)
      expect(keys.map((key) => key.get())).toEqual(Array(4).fill(['new']))
    },
  )

  it.each([
    {},
    { isGossip: true },
    { hasDataDir: true, crashes: 1 },
    { hasDataDir: true, isRecreated: false },
    { afterPurgeMs: 0 },
  ])('is unaffected by a crashed member that restarts after the purge (%j)', async (options) => {
    const { hasDataDir = false, isRecreated = true, afterPurgeMs = 3 * MINUTE_MS } = options
    const cluster = await written({ ...options, hasDataDir })
    await cluster.wait(6000)
    await cluster.stop('crash', 3)
    await cluster.finish(keyOf(cluster.node(1)).delete())
    await cluster.wait(5 * MINUTE_MS)
    if (isRecreated) await cluster.finish(keyOf(cluster.node(2)).update(() => ['new']))
    await cluster.wait(afterPurgeMs)
    await cluster.start([3], [1], hasDataDir)
    const keys = cluster.nodes.map(keyOf)
    await cluster.wait(2 * MINUTE_MS)
    expect(keys.map((key) => key.get())).toEqual(Array(3).fill(isRecreated ? ['new'] : []))
  })

  it.each([{ isGossip: true }, { hasDataDir: true, crashes: 2 }, { hasDataDir: true, isDeployed: true }])(
    'stays deleted when a member returns from a partition with its copy (%j)',
    async (options) => {
      const cluster = await written(options)
      cluster.cut([1, 2], [3])
      await cluster.finish(keyOf(cluster.node(1)).delete())
      await cluster.wait(2 * MINUTE_MS)
      if (options.isDeployed) {
        await cluster.stop('leave', 3)
        await cluster.start([3], [1])
      }
      const keys = cluster.nodes.map(keyOf)
      await cluster.wait(4 * MINUTE_MS)
      expect(keyOf(cluster.node(3)).get()).toEqual(['old'])
      cluster.network.heal()
      await cluster.wait(3 * MINUTE_MS)
      expect(keys.map((key) => key.get())).toEqual([[], [], []])
    },
  )

  it('can be recreated after five minutes by the replacement of a member that never returns', async () => {
    const cluster = await written()
    cluster.cut([1, 2, 4], [3])
    await cluster.wait(MINUTE_MS)
    await cluster.start([4], [1], false)
    await cluster.finish(keyOf(cluster.node(1)).delete())
    await cluster.wait(5 * MINUTE_MS)
    await cluster.finish(keyOf(cluster.node(4)).update(() => ['new']))
    await cluster.wait(6 * MINUTE_MS)
    expect([1, 2, 4].map((id) => keyOf(cluster.node(id)).get())).toEqual(Array(3).fill(['new']))
  })

  it('can be recreated after five minutes in a connected cluster', async () => {
    const cluster = await written()
    await cluster.finish(keyOf(cluster.node(1)).delete())
    await cluster.wait(5 * MINUTE_MS)
    await cluster.finish(keyOf(cluster.node(2)).update(() => ['new']))
    await cluster.wait(1000)
    expect(cluster.nodes.map((node) => keyOf(node).get())).toEqual(Array(3).fill(['new']))
  })
})
