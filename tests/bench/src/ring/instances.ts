/** Benchmarks ring updates, key lookups and tenant shuffle shards. */

import { ringDesc } from '@hearsay/ring/src/instances/merge-and-tombstones.ts'
import { RingDesc } from '@hearsay/ring/src/instances/ring-desc.ts'
import { indexTokens } from '@hearsay/ring/src/instances/token-index.ts'
import { operations } from '@hearsay/ring/src/lookup/operations.ts'
import { RingView } from '@hearsay/ring/src/lookup/ring-view.ts'
import type { RingViewOptions } from '@hearsay/ring/src/lookup/view-options.ts'
import { ignoreUnhealthyReplication, quorumReplication } from '@hearsay/ring/src/lookup/view-options.ts'
import { randomBytes } from '../inputs.ts'
import type { Item } from '../item.ts'
import { lazily, whenDone } from '../membership/member.ts'
import { bigEndian, oneAfterTheOther } from '../parts.ts'
import { NOW_MS, NOW_S, ringOf, type Shape } from './rings.ts'

const LEAVING = 1
const JOINING = 3
/** Keys that are looked up at a time. */
const BATCH = 1000

interface Settings {
  readonly replicationFactor: number
  readonly zoneAwareness: boolean
  readonly ignoreUnhealthy?: boolean
  readonly size?: number
  readonly tenants?: number
  readonly isCached?: boolean
  readonly isLookedUp?: boolean
}

interface Contest extends Pick<Item, 'group' | 'name' | 'target' | 'operation' | 'isLarge'> {
  readonly settings: Settings
  /** Returns the ring versions that the benchmark cycles through. */
  readonly versions: () => readonly RingDesc[]
  readonly keys?: number
  /** Returns the timed operation, and a function that describes its result after the first run. */
  readonly start: (scene: Scene) => { readonly work: () => number; readonly found: () => string }
}

interface Scene {
  readonly versions: readonly RingDesc[]
  readonly options: RingViewOptions
  readonly view: RingView
  readonly keys: Uint32Array
  readonly settings: Settings
}

function itemOf({ settings, versions, keys = 1, start, ...item }: Contest): Item {
  const scene = lazily((): Scene => {
    const strategy = settings.ignoreUnhealthy ? ignoreUnhealthyReplication : quorumReplication
    const { replicationFactor, zoneAwareness } = settings
    const options = { replicationFactor, zoneAwareness, strategy }
    const all = versions()
    const own = new Uint32Array(randomBytes(4 * keys).buffer)
    return { versions: all, options, view: new RingView(all[0]!, NOW_MS, options), keys: own, settings }
  })
  const subject = item.name.replaceAll(/[^\w]+/g, '-')
  let course: ReturnType<Contest['start']> | undefined
  whenDone(() => {
    course = undefined
  })
  const work = (): number => {
    course ??= start(scene())
    return course.work()
  }
  return {
    ...item,
    library: 'dskit',
    subject,
    inputs: () => ({
      [subject]: oneAfterTheOther([
        Buffer.from(JSON.stringify(settings)),
        bigEndian(scene().keys),
        ...scene().versions.map((ring) => ringDesc.encode(ring)),
      ]),
    }),
    agrees: (golden) => {
      work()
      return course!.found() === Buffer.from(golden).toString()
    },
    work,
  }
}

const idsOf = (instances: readonly { readonly id: string }[]): string => instances.map(({ id }) => id).join()

/** Builds the operation that applies the next ring version and looks up one key. */
function updating({ versions, options, view: first, keys }: Scene) {
  let view = first
  let turn = 0
  let found = view.get({ token: keys[0]! })
  const work = (): number => {
    view = new RingView(versions[++turn % versions.length]!, NOW_MS, options, view)
    found = view.get({ token: keys[0]! })
    return found.instances.length
  }
  return { work, found: () => idsOf(found.instances) }
}

function lookingUp({ view, keys }: Scene) {
  let found = view.get({ token: keys[0]! })
  const work = (): number => {
    let sum = 0
    for (let at = 0; at < keys.length; at++) {
      found = view.get({ token: keys[at]! }, operations.write)
      sum += found.instances.length
    }
    return sum
  }
  return { work, found: () => idsOf(found.instances) }
}

function searching({ versions, keys }: Scene) {
  const tokens = Uint32Array.from([...versions[0]!].flatMap(([, entry]) => [...entry.tokens])).sort()
  const index = indexTokens(tokens)
  let last = 0
  const work = (): number => {
    let sum = 0
    let place = 0
    for (let at = 0; at < keys.length; at++) {
      place = index.after(keys[at]!)
      sum += place
    }
    last = place
    return sum
  }
  return { work, found: () => String(last) }
}

function sharding({ view, keys, settings }: Scene) {
  const { size = 0, tenants = 1, isLookedUp = false } = settings
  const names = Array.from({ length: tenants }, (_, index) => `tenant-${index}`)
  let turn = 0
  let shard = view
  const work = (): number => {
    shard = view.shard(names[++turn % tenants]!, size)
    return isLookedUp ? shard.get({ token: keys[0]! }).instances.length : 1
  }
  return { work, found: () => idsOf(isLookedUp ? shard.get({ token: keys[0]! }).instances : shard.instances) }
}

/** More tenants than the shard cache holds, so that every lookup misses. */
const MANY_TENANTS = 40_000

const update = (instances: number, tokens: number, isSame: boolean): Item =>
  itemOf({
    group: 'ring-updates',
    name: `${instances} × ${tokens} tokens, ${isSame ? 'heartbeats' : 'all other tokens'}`,
    target: 0.3,
    operation: 'ring-update',
    settings: { replicationFactor: 3, zoneAwareness: true },
    versions: () => {
      const shape = { instances, zones: instances, tokens }
      const first = ringOf(shape)
      // Every instance sends a heartbeat, and every tenth changes its state.
      const later = [...first].map(([name, entry], index) => {
        const state = index % 10 === 0 ? JOINING : entry.state
        return [name, entry.with({ timestamp: NOW_S + 1, state })] as const
      })
      return [first, isSame ? first.with(later) : ringOf({ ...shape, draw: 1 })]
    },
    start: updating,
    isLarge: instances > 50,
  })

/** Builds an item in which one instance alternates between two token sets, with a key lookup after each change. */
export const changeOfOne = (shape: Shape): Item =>
  itemOf({
    group: 'ring-updates',
    name: `${shape.instances} × ${shape.tokens} tokens, other ones of one instance`,
    target: 0.3,
    operation: 'ring-update',
    settings: zoned,
    versions: () => {
      // Takes unused tokens from an extra instance, which is then removed from the ring.
      const all = [...ringOf({ ...shape, instances: shape.instances + 1 })]
      const [name, entry] = all[0]!
      const { tokens } = all.pop()![1]
      const ring = RingDesc.of(all)
      return [ring, ring.with([[name, entry.with({ tokens })]])]
    },
    start: updating,
    isLarge: true,
  })

/** Builds an item that looks up the replicas of keys. */
export const lookup = (name: string, shape: Shape, settings: Settings = zoned, target = 0.3, keys = BATCH): Item =>
  itemOf({
    group: 'key-lookups',
    name,
    target,
    operation: 'ring-get',
    settings,
    versions: () => [ringOf(shape)],
    keys,
    start: lookingUp,
    isLarge: shape.instances > 500,
  })

const search = (instances: number): Item =>
  itemOf({
    group: 'key-lookups',
    name: `${BATCH} places among ${instances} × 512 tokens`,
    target: 0.3,
    operation: 'ring-search',
    settings: { replicationFactor: 3, zoneAwareness: false },
    versions: () => [ringOf({ instances, zones: 1, tokens: 512 })],
    keys: BATCH,
    start: searching,
    isLarge: instances > 500,
  })

/** Builds an item that computes a tenant's shuffle shard. */
export const shard = (shape: Shape, size: number, more: Partial<Settings> = {}): Item => {
  const { instances, zones, tokens } = shape
  const how = more.isCached ? ', again' : more.isLookedUp ? ', and a key in it' : ''
  return itemOf({
    group: 'shards',
    name: `${size} of ${instances} × ${tokens} tokens in ${zones} zone${zones === 1 ? '' : 's'}${how}`,
    target: zones === 1 ? undefined : 0.5,
    operation: 'ring-shard',
    settings: {
      replicationFactor: 3,
      zoneAwareness: true,
      size,
      tenants: more.isCached ? 1 : MANY_TENANTS,
      isCached: false,
      ...more,
    },
    versions: () => [ringOf(shape)],
    start: sharding,
    isLarge: instances > 500,
  })
}

const zoned: Settings = { replicationFactor: 3, zoneAwareness: true }

/** Items that mirror dskit's own benchmarks, with the same parameters. */
export const instanceItems = (): Item[] => [
  ...[50, 500].flatMap((instances) => [update(instances, 512, false), update(instances, 512, true)]),
  lookup(`${BATCH} keys, 99 instances in 3 zones`, { instances: 99, zones: 3, tokens: 512 }, zoned),
  lookup(`${BATCH} keys, 66 instances in 2 zones`, { instances: 66, zones: 2, tokens: 512 }, zoned),
  lookup(`${BATCH} keys, 3 instances`, { instances: 3, zones: 1, tokens: 512 }, { ...zoned, zoneAwareness: false }),
  lookup(
    'a key, 1,200 instances, one of 4 zones leaving',
    { instances: 1200, zones: 4, tokens: 512, state: (zone) => (zone === 2 ? LEAVING : 0) },
    { replicationFactor: 4, zoneAwareness: true, ignoreUnhealthy: true },
    0.01,
    1,
  ),
  ...[3, 81, 729].map(search),
  ...[1, 3].map((zones) => shard({ instances: 50, zones, tokens: 128 }, 3)),
  shard({ instances: 30, zones: 3, tokens: 512 }, 9),
  shard({ instances: 300, zones: 3, tokens: 512 }, 270),
  shard({ instances: 30, zones: 3, tokens: 512 }, 9, { isLookedUp: true }),
  ...[3, 30, 300].map((size) => shard({ instances: 1000, zones: 3, tokens: 128 }, size, { isCached: true })),
]
