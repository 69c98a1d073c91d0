import type { UnixMs } from '@hearsay/kv/contract'
import * as fc from 'fast-check'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Ring } from '../src/api/ring.ts'
import type { InstanceDesc, InstanceInit } from '../src/instances/instance-desc.ts'
import { withMark } from '../src/instances/marks.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import type { InstanceView } from '../src/lookup/instance-view.ts'
import { operations } from '../src/lookup/operations.ts'
import { changeBetween, DeadInstances, type DeathWatch, type RingMoment } from '../src/lookup/ring-changes.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { Roster } from '../src/lookup/roster.ts'
import type { ViewOptions } from '../src/lookup/view-options.ts'
import { at, I } from './rings.ts'
import { settle, VirtualStore, VirtualSystem } from './virtual-store.ts'

const START_S = 1_000_000
const nameOf = (index: number): string => `i-${String(index).padStart(3, '0')}`
const entryOf = (index: number, timestamp = START_S): InstanceDesc =>
  I(timestamp, 'ACTIVE', [index * 10, index * 10 + 5000], { zone: `z${index % 3}`, addr: `host-${index}:1` })
const ringOf = (size: number): RingDesc =>
  RingDesc.of(Array.from({ length: size }, (_, index) => [nameOf(index), entryOf(index)] as const))

/**
 * Indexes of the instances that the random steps modify. They lie on both sides of the boundary between two 64-instance
 * pages.
 */
const changing = [0, 1, 2, 63, 64, 65]
const keys = [5, 625, 5005, 9000]

/** The simulated ring, clock and membership that the random steps modify. */
class World {
  ring: RingDesc
  wallNow = at(START_S)
  /** The identifiers (marks) of the suspect members. */
  readonly suspects = new Set<number>()
  /** Time of death by instance id. An instance counts as dead until it writes a later heartbeat. */
  readonly diedAtMs = new Map<string, number>()
  readonly deaths = {
    version: 1,
    isDead: ({ id, heartbeatAtMs }: InstanceView) => heartbeatAtMs <= (this.diedAtMs.get(id) ?? -1),
    watch: () => () => {},
  } satisfies DeathWatch
  readonly marks = { isAlive: (mark: number) => !this.suspects.has(mark) }

  constructor(ring: RingDesc) {
    this.ring = ring
  }

  write(index: number, changes: InstanceInit, aheadS = 0): void {
    const known = this.ring.get(nameOf(index))
    const entry = known === undefined || known.isTombstone ? entryOf(index) : known
    const timestamp = Math.floor(this.wallNow / 1000) + aheadS
    this.ring = this.ring.with([[nameOf(index), entry.with({ timestamp, ...changes })]])
  }
}

type Step =
  | { readonly kind: 'heartbeat'; readonly index: number; readonly aheadS: number }
  | { readonly kind: 'edit'; readonly index: number; readonly changes: InstanceInit }
  | { readonly kind: 'remove' | 'suspicion' | 'death'; readonly index: number }
  | { readonly kind: 'wait'; readonly ms: number }

const index = fc.constantFrom(...changing)
const heartbeat = fc.record({
  kind: fc.constant('heartbeat' as const),
  index,
  aheadS: fc.constantFrom(0, 0, 0, 0, 1, -5, -25, -100, 3605),
})
const changes = fc.constantFrom<InstanceInit>(
  { state: 0 },
  { state: 1 },
  { state: 4 },
  { addr: 'other:1' },
  { zone: 'z9' },
  { tokens: [10, 630] },
  { readOnly: true },
  { readOnlyUpdatedTimestamp: START_S },
  { registeredTimestamp: START_S },
  { versions: new Map() },
)
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 6, arbitrary: heartbeat },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('edit' as const), index, changes }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom('remove', 'suspicion', 'death'), index }) },
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constant('wait' as const), ms: fc.constantFrom(1, 1000, 10_000, 20_000, -11_000) }),
  },
)

function apply(world: World, step: Step): void {
  if (step.kind === 'wait') world.wallNow = (world.wallNow + step.ms) as UnixMs
  else if (step.kind === 'heartbeat') world.write(step.index, {}, step.aheadS)
  else if (step.kind === 'edit') world.write(step.index, step.changes)
  else if (step.kind === 'remove') world.ring = world.ring.with([[nameOf(step.index), undefined]])
  else {
    world.deaths.version++
    if (step.kind === 'death') world.diedAtMs.set(nameOf(step.index), world.wallNow)
    else if (!world.suspects.delete(step.index)) world.suspects.add(step.index)
  }
}

const shown = (one: InstanceView): string =>
  `${one.id} ${one.address} ${one.zone} ${one.state} ${one.tokens} ${one.heartbeatAtMs} ${one.registeredAtMs} ` +
  `${one.isHeartbeatHealthy} ${one.isReadOnly} ${one.readOnlyUpdatedAtMs} ${one.memberMark}`

function replicasOf(view: RingView, key: number, operation: number): string {
  try {
    const { instances, maxErrors } = view.get({ token: key }, operation)
    return `${instances.map(shown)} ${maxErrors}`
  } catch (error) {
    return String(error)
  }
}

/** Serializes everything that a reader can observe in a snapshot. */
const answersOf = ({ view, alive }: RingMoment): string =>
  [
    view.validUntil,
    ...keys.flatMap((key) => [
      `${alive.preferred({ token: key }).map(shown)}`,
      `${alive.preferred({ token: key }, 1).map(shown)}`,
      `${view.shard('tenant', 3).preferred({ token: key }).map(shown)}`,
      replicasOf(view, key, operations.write),
      replicasOf(view, key, operations.read),
    ]),
    ...view.instances.map(shown),
    `${alive.instances.map(({ id, heartbeatAtMs }) => id + heartbeatAtMs)}`,
  ].join('\n')

function changeOf(before: RingMoment, now: RingMoment): string {
  const change = changeBetween(before, now, nameOf(0))
  return JSON.stringify(change && [change.joined, change.left, change.changed])
}

describe('a RingView derived incrementally from the previous view', () => {
  const settings = fc.record({
    isLarge: fc.constantFrom(false, false, false, true),
    heartbeatTimeoutMs: fc.constantFrom(20_000, 60_000),
    zoneAwareness: fc.boolean(),
    excludedZones: fc.constantFrom([], [], ['z1']),
  })
  // Views are filled lazily, so some are read at once, and the others only after their successors.
  const turns = fc.array(fc.tuple(fc.array(step, { minLength: 1, maxLength: 2 }), fc.boolean()), {
    minLength: 15,
    maxLength: 15,
  })

  it('equals one built from scratch through heartbeats, timeouts, state changes, deaths and topology changes, and never changes afterwards', async () => {
    const property = fc.property(settings, turns, ({ isLarge, ...rules }, turns) => {
      const world = new World(isLarge ? ringOf(66) : RingDesc.empty)
      for (const index of changing) world.write(index, { versions: withMark(undefined, index || undefined) })
      const options: ViewOptions = { ...rules, marks: world.marks }
      const dead = new DeadInstances(world.deaths)
      const history: { derived: RingMoment; fresh: RingMoment; answers: string }[] = []
      for (const [steps, isReadAtOnce] of turns) {
        for (const step of steps) apply(world, step)
        const last = history.at(-1)
        const view = new RingView(world.ring, world.wallNow, options, last?.derived.view)
        const derived = { view, alive: dead.leftOut(view) }
        const freshView = new RingView(world.ring, world.wallNow, options)
        const fresh = { view: freshView, alive: new DeadInstances(world.deaths).leftOut(freshView) }
        const answers = answersOf(fresh)
        if (isReadAtOnce) expect(answersOf(derived)).toBe(answers)
        if (last) expect(changeOf(last.derived, derived)).toBe(changeOf(last.fresh, fresh))
        history.push({ derived, fresh, answers })
      }
      for (const { derived, answers } of history.reverse()) expect(answersOf(derived)).toBe(answers)
    })
    await fc.assert(property, { numRuns: 25 })
  })

  it.each<ViewOptions>([
    { heartbeatTimeoutMs: 1000 },
    { replicationFactor: 2 },
    { zoneAwareness: false },
    { deaths: { isDead: ({ id }) => id === nameOf(1) } },
  ])('does not inherit lookup plans or health when read with %o', (other) => {
    const ring = ringOf(9).with([[nameOf(2), entryOf(2).with({ zone: 'z1' })]])
    const [options, wallNow] = [{ zoneAwareness: true }, at(START_S + 5)]
    const previous = new RingView(ring, wallNow, options)
    const preferred = (view: RingView): string[] => view.preferred({ token: 5 }, 4).map(({ id }) => id)
    const expected = preferred(new RingView(ring, wallNow, { ...options, ...other }))
    expect(preferred(previous)).not.toEqual(expected)
    expect(preferred(new RingView(ring, wallNow, { ...options, ...other }, previous))).toEqual(expected)
  })
})

it('after a heartbeat, owner(), changes() and instances() examine only the instance that wrote it', async () => {
  const system = new VirtualSystem()
  const store = new VirtualStore(system)
  store.receive(ringOf(200))
  const isDead = vi.fn(({ id }: InstanceView) => id === nameOf(1))
  const deaths = { version: 1, isDead, watch: () => () => {} }
  const ring = new Ring({ key: 'ring', store, system, deaths, instance: { id: 'reader', address: 'reader:1' } })
  const onChange = vi.fn()
  void ring.changes({ initial: false }).next().then(onChange)
  expect(ring.owner({ token: 5 })?.instance.id).toBe(nameOf(2))
  const before = ring.instances()
  isDead.mockClear()
  const scans = vi.spyOn(RingDesc.prototype, 'forEach')
  const healthChecks = vi.spyOn(Roster.prototype, 'isHealthy')
  onTestFinished(() => {
    vi.restoreAllMocks()
    return ring.close()
  })

  store.receive(RingDesc.single(nameOf(2), entryOf(2, START_S + 1)))
  await settle()

  expect(ring.owner({ token: 5 })?.instance).toMatchObject({ id: nameOf(2), heartbeatAtMs: at(START_S + 1) })
  expect(ring.instances().flatMap((one, position) => (one === before[position] ? [] : [one.id]))).toEqual([nameOf(2)])
  expect(before[2]!.heartbeatAtMs).toBe(at(START_S))
  expect(isDead.mock.calls.map(([{ id }]) => id)).toEqual([nameOf(2)])
  for (const spy of [scans, healthChecks, onChange]) expect(spy).not.toHaveBeenCalled()
})

it('after a registration, changes() and instances() examine only the new instance', async () => {
  const system = new VirtualSystem()
  const store = new VirtualStore(system)
  store.receive(ringOf(200))
  const isDead = vi.fn((_: InstanceView) => false)
  const deaths = { version: 1, isDead, watch: () => () => {} }
  const ring = new Ring({ key: 'ring', store, system, deaths, instance: { id: 'reader', address: 'reader:1' } })
  const next = ring.changes({ initial: false }).next()
  const before = new Set(ring.instances())
  isDead.mockClear()
  const scans = vi.spyOn(RingDesc.prototype, 'forEach')
  onTestFinished(() => {
    vi.restoreAllMocks()
    return ring.close()
  })

  store.receive(RingDesc.single('i-050a', entryOf(300)))

  expect((await next).value).toMatchObject({ joined: ['i-050a'], left: [], changed: [] })
  expect(ring.instances().flatMap((one) => (before.has(one) ? [] : [one.id]))).toEqual(['i-050a'])
  expect(isDead.mock.calls.map(([{ id }]) => id)).toEqual(['i-050a'])
  expect(scans).not.toHaveBeenCalled()
})

it('a registration creates new views only for the new instance and one that loses a token to it', () => {
  const ring = ringOf(70)
  const previous = new RingView(ring, at(START_S))
  const known = new Set(previous.instances)
  const view = new RingView(ring.with([['a', I(START_S, 'ACTIVE', [650])]]), at(START_S), {}, previous)
  const created = view.instances.filter((instance) => !known.has(instance))
  expect(created.map(({ id, tokens }) => `${id} ${tokens}`)).toEqual(['a 650', 'i-065 5650'])
})
