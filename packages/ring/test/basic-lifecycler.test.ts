// Tests BasicLifecycler with a simulated clock and ring.
import { describe, expect, it } from 'vitest'
import { RingError } from '../src/errors.ts'
import { InstanceDesc, InstanceState } from '../src/instances/instance-desc.ts'
import { ringDesc } from '../src/instances/merge-and-tombstones.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { MAX_EDIT_ATTEMPTS } from '../src/lifecycler/lifecycler.ts'
import { autoForget, tokensPersistency } from '../src/lifecycler/own-entry.ts'
import { at, I, ring } from './rings.ts'
import { SimulatedLifecycler } from './simulated-lifecycler.ts'

describe('BasicLifecycler joining', () => {
  it('registers its address, zone, state and tokens, with the current heartbeat and registration timestamps', () => {
    const it = SimulatedLifecycler.basic()
    it.send({ kind: 'start' })
    expect(it.me).toMatchObject({
      id: 'me',
      addr: 'me:1',
      zone: 'z',
      state: InstanceState.ACTIVE,
      timestamp: 1000,
      registeredTimestamp: 1000,
    })
    expect(it.me!.tokens).toHaveLength(4)
    expect(it.kinds).toEqual(['joined'])
  })

  it('generates no token that another instance claims', () => {
    const it = SimulatedLifecycler.basic({
      tokenCount: 2,
      generator: {
        generate: (count, taken) => {
          const free: number[] = []
          for (let token = 0; free.length < count; token++) if (!taken.has(token)) free.push(token)
          return Uint32Array.from(free)
        },
      },
    })
    it.ring = ring({ a: I(900, 'ACTIVE', [0, 2]), b: I(900, 'LEFT', [1]) })
    it.send({ kind: 'start' })
    expect([...it.me!.tokens]).toEqual([1, 3])
  })

  it('keeps the registration time, read-only flag and tokens of an existing entry, and adds missing tokens', () => {
    const it = SimulatedLifecycler.basic()
    const found = I(900, 'LEAVING', [5, 6], { registeredTimestamp: 0, readOnly: true, readOnlyUpdatedTimestamp: 8 })
    it.ring = ring({ me: found })
    it.send({ kind: 'start' })
    expect(it.me).toMatchObject({
      state: InstanceState.ACTIVE,
      timestamp: 1000,
      registeredTimestamp: 0,
      readOnly: true,
      readOnlyUpdatedTimestamp: 8,
    })
    expect(it.me!.tokens).toHaveLength(4)
    expect([...it.me!.tokens]).toEqual(expect.arrayContaining([5, 6]))
  })

  it('keeps the surplus tokens of an existing entry', () => {
    const it = SimulatedLifecycler.basic({ tokenCount: 1 })
    it.ring = ring({ me: I(900, 'ACTIVE', [5, 6, 7]) })
    it.send({ kind: 'start' })
    expect([...it.me!.tokens]).toEqual([5, 6, 7])
  })

  it('sets the configured state on an entry that a crash left JOINING', () => {
    const it = SimulatedLifecycler.basic()
    it.ring = ring({ me: I(900, 'JOINING') })
    it.send({ kind: 'start' })
    expect(it.me!.state).toBe(InstanceState.ACTIVE)
  })

  it('replaces its own tombstone from the current second without a retry delay', () => {
    const it = SimulatedLifecycler.basic()
    it.ring = ring({ me: I(1000, 'LEFT') })
    it.send({ kind: 'start' })
    expect(it.kinds).toEqual([])
    it.pass(0)
    expect(it.kinds).toEqual(['joined'])
    expect(it.me).toMatchObject({ timestamp: 1001, state: InstanceState.ACTIVE })
  })

  it('succeeds after retries when its tombstone is dated minutes in the future', () => {
    const it = SimulatedLifecycler.basic()
    it.ring = ring({ me: I(1300, 'LEFT') })
    it.send({ kind: 'start' })
    it.pass(60)
    expect(it.kinds).toEqual(['joined'])
  })

  it('immediately replaces its own entry dated ten years ahead with a current one', () => {
    const it = SimulatedLifecycler.basic()
    it.ring = ring({ me: I(1000 + 10 * 31_536_000, 'ACTIVE', [5]) })
    it.send({ kind: 'start' })
    expect(it.me).toMatchObject({ timestamp: 1000, state: InstanceState.ACTIVE })
    expect(it.kinds).toEqual(['joined'])
  })

  it('fails after ten attempts, a second apart, when the store rejects all of them', () => {
    const it = SimulatedLifecycler.basic()
    it.isStoreBroken = true
    it.send({ kind: 'start' })
    it.pass(8.5)
    expect(it.kinds).toEqual([])
    it.pass(1)
    expect(it.reported).toEqual([{ kind: 'failed', during: 'join', cause: expect.any(Error) }])
    expect(it.edits).toBe(MAX_EDIT_ATTEMPTS)
    expect(it.machine.nextDeadline()).toBeUndefined()
  })

  it('succeeds when the store accepts a later attempt', () => {
    const it = SimulatedLifecycler.basic()
    it.isStoreBroken = true
    it.send({ kind: 'start' })
    it.pass(3)
    it.isStoreBroken = false
    it.pass(1)
    expect(it.kinds).toEqual(['joined'])
  })

  it('fails immediately when token generation throws', () => {
    const cause = new RingError('TOKENS_IMPOSSIBLE', 'no')
    const machine = SimulatedLifecycler.basic().machine
    machine.handle({ kind: 'start' }, 0, at(1))
    expect(machine.handle({ kind: 'edit-failed', cause, isFinal: true }, 0, at(1))).toEqual([
      { kind: 'failed', during: 'join', cause },
    ])
  })
})

describe('BasicLifecycler observe period', () => {
  it('delays the join until a full period passes without a lost token', () => {
    const it = SimulatedLifecycler.basic({ observePeriodMs: 5000 })
    it.send({ kind: 'start' })
    it.pass(4.9)
    expect(it.kinds).toEqual([])
    it.pass(0.2)
    expect(it.kinds).toEqual(['joined'])
  })

  it('replaces three lost tokens with three new ones, and restarts the period', () => {
    const it = SimulatedLifecycler.basic({ observePeriodMs: 5000 })
    it.send({ kind: 'start' })
    const before = [...it.me!.tokens]
    it.pass(1)
    it.ring = it.ring.with([['a', I(1001, 'ACTIVE', before.slice(0, 3))]])
    it.pass(4)
    expect(it.reported).toEqual([{ kind: 'tokens-lost', count: 3 }])
    const after = [...it.me!.tokens]
    expect(after).toHaveLength(4)
    expect(after.filter((token) => before.includes(token))).toEqual(before.slice(3))
    it.pass(4.9)
    expect(it.kinds).toEqual(['tokens-lost'])
    it.pass(0.2)
    expect(it.kinds).toEqual(['tokens-lost', 'joined'])
  })
})

describe('BasicLifecycler heartbeat', () => {
  it('is written every period, and changes the timestamp only', () => {
    const it = SimulatedLifecycler.basic()
    it.send({ kind: 'start' })
    const { timestamp: _first, ...before } = it.me!.fields()
    it.pass(45)
    const { timestamp, ...after } = it.me!.fields()
    expect(after).toEqual(before)
    expect(timestamp).toBe(1045)
    expect(it.edits).toBe(4)
  })

  it('is not written when a timer fires early', () => {
    const it = SimulatedLifecycler.basic()
    it.send({ kind: 'start' })
    it.time += 14.999
    it.send({ kind: 'deadline' })
    expect(it.edits).toBe(1)
    expect(it.machine.nextDeadline()!.at).toBe(1_015_000)
  })

  it('is written once after a stall', () => {
    const it = SimulatedLifecycler.basic()
    it.send({ kind: 'start' })
    it.time += 100
    it.pass(0)
    expect(it.edits).toBe(2)
    expect(it.machine.nextDeadline()).toEqual({ at: (1100 + 15) * 1000, reason: 'heartbeat' })
  })

  it('keeps increasing its timestamp after the clock was set back', () => {
    const it = SimulatedLifecycler.basic()
    it.send({ kind: 'start' })
    it.wallAhead = -20
    it.pass(15)
    expect(it.me!.timestamp).toBe(1001)
    it.pass(15)
    expect(it.me!.timestamp).toBe(1010)
  })

  it('keeps its timestamp close to the clock with a sub-second period', () => {
    const it = SimulatedLifecycler.basic({ heartbeatPeriodMs: 100 })
    it.send({ kind: 'start' })
    it.pass(10)
    expect(it.me!.timestamp).toBeGreaterThanOrEqual(1010)
    expect(it.me!.timestamp).toBeLessThanOrEqual(1011)
  })

  it('is never dated further ahead than peers accept', () => {
    const it = SimulatedLifecycler.basic()
    it.ring = ring({ me: I(1000 + 3600, 'ACTIVE', [5]) })
    it.send({ kind: 'start' })
    expect(it.me!.timestamp).toBe(4600)
    it.pass(15)
    expect(it.me!.timestamp).toBe(4601)
  })

  it('restores a removed entry with its tokens and flags, and a new registration time', () => {
    const it = SimulatedLifecycler.basic()
    it.ring = ring({ me: I(900, 'ACTIVE', [5], { readOnly: true, readOnlyUpdatedTimestamp: 8 }) })
    it.send({ kind: 'start' })
    const tokens = [...it.me!.tokens]
    it.pass(1)
    it.ring = ringDesc.replace(it.ring, RingDesc.empty, it.wallNow).state
    expect(it.me!.isTombstone).toBe(true)
    it.pass(15)
    expect(it.me).toMatchObject({ registeredTimestamp: 1015, readOnly: true, readOnlyUpdatedTimestamp: 8, state: 0 })
    expect([...it.me!.tokens]).toEqual(tokens)
  })

  it('replaces tokens lost to another instance, and reports the loss', () => {
    const it = SimulatedLifecycler.basic()
    it.send({ kind: 'start' })
    const before = [...it.me!.tokens]
    it.ring = it.ring.with([['a', I(1001, 'ACTIVE', before.slice(0, 1))]])
    it.pass(15)
    expect(it.reported.at(-1)).toEqual({ kind: 'tokens-lost', count: 1 })
    expect(it.me!.tokens).toHaveLength(4)
    expect([...it.me!.tokens]).toEqual(expect.arrayContaining(before.slice(1)))
    expect([...it.me!.tokens]).not.toContain(before[0])
  })

  it('does not replace lost tokens when replaceLostTokens is false, like dskit', () => {
    const it = SimulatedLifecycler.basic({ replaceLostTokens: false })
    it.send({ kind: 'start' })
    const before = [...it.me!.tokens]
    it.ring = it.ring.with([['a', I(1001, 'ACTIVE', before.slice(0, 1))]])
    it.pass(15)
    expect([...it.me!.tokens]).toEqual(before.slice(1))
  })

  it('restores address and state after another process changed them', () => {
    const it = SimulatedLifecycler.basic()
    it.send({ kind: 'start' })
    it.ring = it.ring.with([['me', it.me!.with({ timestamp: 1001, addr: 'other', state: InstanceState.LEAVING })]])
    it.pass(15)
    expect(it.me).toMatchObject({ addr: 'me:1', state: InstanceState.ACTIVE })
  })

  it('is reported when it fails, and written again a period later', () => {
    const it = SimulatedLifecycler.basic()
    it.send({ kind: 'start' })
    it.isStoreBroken = true
    it.pass(15)
    it.isStoreBroken = false
    it.pass(15)
    expect(it.kinds).toEqual(['joined', 'heartbeat-failed'])
    expect(it.me!.timestamp).toBe(1030)
  })

  it('is written immediately when the state changes', () => {
    const it = SimulatedLifecycler.basic({ state: InstanceState.PENDING })
    it.send({ kind: 'start' })
    it.send({ kind: 'set-state', state: InstanceState.ACTIVE })
    expect(it.me).toMatchObject({ state: InstanceState.ACTIVE, timestamp: 1001 })
  })

  it('includes a state change that was requested during registration', () => {
    const { machine } = SimulatedLifecycler.basic({ state: InstanceState.JOINING })
    const [start] = machine.handle({ kind: 'start' }, 0, at(1))
    expect(machine.handle({ kind: 'set-state', state: InstanceState.ACTIVE }, 0, at(1))).toEqual([])
    const registered = start?.kind === 'edit' ? start.edit(RingDesc.empty) : RingDesc.empty
    const again = machine.handle({ kind: 'edited', ring: registered }, 0, at(1)).find(({ kind }) => kind === 'edit')
    const active = again?.kind === 'edit' ? again.edit(registered) : RingDesc.empty
    expect(active.get('me')!.state).toBe(InstanceState.ACTIVE)
    expect(machine.handle({ kind: 'edited', ring: active }, 0, at(1))).toContainEqual({ kind: 'joined' })
  })

  it('includes the configured component versions', () => {
    const versions = new Map([[1n, 2n]])
    const it = SimulatedLifecycler.basic({ instance: { id: 'me', address: 'me:1', versions } })
    it.send({ kind: 'start' })
    expect([...it.me!.versions]).toEqual([[1n, 2n]])
  })
})

describe('BasicLifecycler with an invalid existing entry', () => {
  it('repairs and reports an unknown state or a registration time in the future', () => {
    const it = SimulatedLifecycler.basic()
    const found = I(900, 'ACTIVE', [5], { registeredTimestamp: 1000 + 7200, state: 9 })
    it.ring = ring({ me: found })
    it.send({ kind: 'start' })
    expect(it.me).toMatchObject({ state: InstanceState.ACTIVE, registeredTimestamp: 1000 })
    expect(it.reported).toEqual([
      { kind: 'repaired', what: 'registered-timestamp' },
      { kind: 'repaired', what: 'state' },
      { kind: 'joined' },
    ])
  })

  it('keeps the registration time when the clock was set back by minutes', () => {
    const it = SimulatedLifecycler.basic()
    it.ring = ring({ me: I(1300, 'ACTIVE', [5], { registeredTimestamp: 1300 }) })
    it.send({ kind: 'start' })
    expect(it.me).toMatchObject({ timestamp: 1301, registeredTimestamp: 1300 })
    expect(it.kinds).toEqual(['joined'])
  })
})

describe('BasicLifecycler read-only flag', () => {
  it('is written with its timestamp only when it changes, and survives a restart', () => {
    const first = SimulatedLifecycler.basic()
    first.send({ kind: 'start' })
    first.time = 1005
    first.send({ kind: 'set-read-only', readOnly: true })
    expect(first.me).toMatchObject({ readOnly: true, readOnlyUpdatedTimestamp: 1005, timestamp: 1005 })
    const { edits } = first
    first.time = 1006
    first.send({ kind: 'set-read-only', readOnly: true })
    expect(first.edits).toBe(edits)
    const second = SimulatedLifecycler.basic()
    second.ring = first.ring
    second.time = 1100
    second.send({ kind: 'start' })
    expect(second.me).toMatchObject({ readOnly: true, readOnlyUpdatedTimestamp: 1005, timestamp: 1100 })
    second.send({ kind: 'set-read-only', readOnly: false })
    expect(second.me).toMatchObject({ readOnly: false, readOnlyUpdatedTimestamp: 1100 })
    second.pass(30)
    expect(second.me).toMatchObject({ readOnly: false, readOnlyUpdatedTimestamp: 1100, timestamp: 1130 })
  })

  it("ends up false when cleared before the previous run's entry was read", () => {
    const { machine } = SimulatedLifecycler.basic()
    const [start] = machine.handle({ kind: 'start' }, 0, at(1))
    machine.handle({ kind: 'set-read-only', readOnly: false }, 0, at(1))
    const left = RingDesc.single('me', new InstanceDesc({ id: 'me', timestamp: 1, readOnly: true, tokens: [1] }))
    const registered = start?.kind === 'edit' ? start.edit(left) : left
    const effects = machine.handle({ kind: 'edited', ring: registered }, 0, at(1))
    const again = effects.find((effect) => effect.kind === 'edit')
    expect((again?.edit(registered) ?? registered).get('me')!.readOnly).toBe(false)
  })

  it('ends up false when cleared while the write that sets it is in flight', () => {
    const { machine } = SimulatedLifecycler.basic()
    const [start] = machine.handle({ kind: 'start' }, 0, at(1))
    machine.handle({ kind: 'set-read-only', readOnly: true }, 0, at(1))
    machine.handle({ kind: 'set-read-only', readOnly: false }, 0, at(1))
    const registered = start?.kind === 'edit' ? start.edit(RingDesc.empty) : RingDesc.empty
    const effects = machine.handle({ kind: 'edited', ring: registered }, 0, at(1))
    const again = effects.find((effect) => effect.kind === 'edit')!
    expect(again.edit(registered).get('me')!.readOnly).toBe(false)
  })
})

describe('BasicLifecycler delegates', () => {
  it('autoForget removes an instance only when its last heartbeat is older than the period', () => {
    const it = SimulatedLifecycler.basic({}, (next) => autoForget('me', 600_000, next))
    it.ring = ring({ b: I(990, 'ACTIVE', [9]), c: I(400, 'ACTIVE', [10]), d: I(399, 'ACTIVE', [11]) })
    it.time = 985
    it.send({ kind: 'start' })
    it.pass(15)
    expect(it.time).toBe(1000)
    expect(it.visible.names()).toEqual(['b', 'c', 'me'])
    it.pass(15)
    expect(it.visible.names()).toEqual(['b', 'me'])
    expect(it.ring.get('c')!.isTombstone).toBe(true)
  })

  it.each([[['b']], [['b', 'c', 'd']]])('autoForget removes %j even if no other instance remains', (names) => {
    const it = SimulatedLifecycler.basic({}, (next) => autoForget('me', 600_000, next))
    it.ring = ring(Object.fromEntries(names.map((name, at) => [name, I(990 + at, 'ACTIVE', [at])])))
    it.send({ kind: 'start' })
    it.pass(500)
    expect(it.visible.names()).toEqual([...names, 'me'])
    it.pass(200)
    expect(it.visible.names()).toEqual(['me'])
  })

  it('autoForget removes no instance after a process pause until the others have had time to send heartbeats', () => {
    const forget = autoForget('me', 600_000, { register: () => ({ state: 0, tokens: Uint32Array.of() }) }).heartbeat!
    const silent = ring({ b: I(1000, 'ACTIVE', [9]) })
    const namesAt = (second: number) => forget(silent, at(second)).names()
    expect(namesAt(1010)).toEqual(['b'])
    for (const second of [5000, 5015, 5290]) expect(namesAt(second)).toEqual(['b'])
    expect(namesAt(5300)).toEqual([])
  })

  it('tokensPersistency uses the saved tokens when the ring has none for the instance', () => {
    const saved = Uint32Array.of(1, 2, 3, 4)
    const wrap = (next: Parameters<typeof tokensPersistency>[2]) => tokensPersistency(saved, InstanceState.ACTIVE, next)
    const fresh = SimulatedLifecycler.basic({}, wrap)
    fresh.send({ kind: 'start' })
    expect([...fresh.me!.tokens]).toEqual([1, 2, 3, 4])
    const known = SimulatedLifecycler.basic({}, wrap)
    known.ring = ring({ me: I(900, 'ACTIVE', [5, 6, 7, 8]) })
    known.send({ kind: 'start' })
    expect([...known.me!.tokens]).toEqual([5, 6, 7, 8])
  })

  it('tokensPersistency replaces saved tokens that another instance now holds', () => {
    const saved = Uint32Array.of(1, 2, 3, 4)
    const it = SimulatedLifecycler.basic({ observePeriodMs: 1000 }, (next) => tokensPersistency(saved, 0, next))
    it.ring = ring({ a: I(990, 'ACTIVE', [2]) })
    it.send({ kind: 'start' })
    it.pass(2)
    expect(it.me!.tokens).toHaveLength(4)
    expect([...it.me!.tokens]).toEqual(expect.arrayContaining([1, 3, 4]))
    expect([...it.me!.tokens]).not.toContain(2)
  })
})

describe('BasicLifecycler leaving', () => {
  it('advertises LEAVING with heartbeats, then writes a tombstone', () => {
    const it = SimulatedLifecycler.basic({ finalSleepMs: 20_000 })
    it.send({ kind: 'start' })
    it.pass(1)
    it.send({ kind: 'leave' })
    expect(it.me).toMatchObject({ state: InstanceState.LEAVING, timestamp: 1001 })
    it.pass(16)
    expect(it.me).toMatchObject({ state: InstanceState.LEAVING, timestamp: 1016 })
    it.pass(4)
    expect(it.me).toMatchObject({ state: InstanceState.LEFT, timestamp: 1021 })
    expect(it.me!.tokens).toHaveLength(0)
    expect(it.kinds).toEqual(['joined', 'left'])
    expect(it.machine.nextDeadline()).toBeUndefined()
  })

  it('writes a tombstone that peers accept even within the same second as the join', () => {
    const it = SimulatedLifecycler.basic()
    it.send({ kind: 'start' })
    const joined = it.ring
    it.send({ kind: 'leave' })
    expect(it.me!.isTombstone).toBe(true)
    expect(ringDesc.merge(joined, it.ring, it.wallNow).state.get('me')!.isTombstone).toBe(true)
    expect(it.kinds).toEqual(['joined', 'left'])
  })

  it('continues heartbeats until the data was handed over', () => {
    const it = SimulatedLifecycler.basic({ finalSleepMs: 5000 })
    it.handsOverAt = Number.POSITIVE_INFINITY
    it.send({ kind: 'start' })
    it.send({ kind: 'leave' })
    it.pass(40)
    expect(it.me).toMatchObject({ state: InstanceState.LEAVING, timestamp: 1030 })
    it.send({ kind: 'handed-over' })
    it.pass(4)
    expect(it.me!.state).toBe(InstanceState.LEAVING)
    it.pass(1)
    expect(it.me!).toMatchObject({ state: InstanceState.LEFT, timestamp: 1045 })
  })

  it('keeps the LEAVING entry with keepOnLeave', () => {
    const it = SimulatedLifecycler.basic({ keepOnLeave: true })
    it.send({ kind: 'start' })
    it.send({ kind: 'leave' })
    expect(it.me!.state).toBe(InstanceState.LEAVING)
    expect(it.kinds).toEqual(['joined', 'left'])
    it.pass(60)
    expect(it.edits).toBe(2)
  })

  it('removes any entry that it may have written if the join has not completed', () => {
    const it = SimulatedLifecycler.basic()
    it.isStoreBroken = true
    it.send({ kind: 'start' })
    it.isStoreBroken = false
    it.send({ kind: 'leave' })
    expect(it.kinds).toEqual(['left'])
    expect(it.me).toBeUndefined()
  })

  it('waits for an edit that is in flight', () => {
    const { machine } = SimulatedLifecycler.basic()
    expect(machine.handle({ kind: 'start' }, 0, at(1)).map(({ kind }) => kind)).toEqual(['edit'])
    expect(machine.handle({ kind: 'leave' }, 0, at(1))).toEqual([])
    const [written, removal] = machine.handle({ kind: 'edited', ring: ring({ me: I(1, 'ACTIVE', [1]) }) }, 0, at(1))
    expect([written, removal]).toMatchObject([{ kind: 'written' }, { kind: 'edit' }])
    const edited = removal!.kind === 'edit' ? removal!.edit(ring({ me: I(1, 'ACTIVE', [1]), a: I(1) })) : undefined
    expect(edited!.names()).toEqual(['a'])
    expect(machine.handle({ kind: 'edited', ring: edited! }, 0, at(1))).toEqual([{ kind: 'left' }])
  })

  it('fails when the store rejects every attempt', () => {
    const it = SimulatedLifecycler.basic()
    it.send({ kind: 'start' })
    it.isStoreBroken = true
    it.send({ kind: 'leave' })
    it.pass(20)
    expect(it.reported.at(-1)).toMatchObject({ kind: 'failed', during: 'leave' })
    expect(it.machine.phase).toBe('gone')
  })

  it('happens only once, and later inputs are ignored', () => {
    const it = SimulatedLifecycler.basic({ finalSleepMs: 1000 })
    it.send({ kind: 'start' })
    it.send({ kind: 'leave' })
    it.send({ kind: 'leave' })
    it.pass(2)
    it.send({ kind: 'set-state', state: 0 })
    expect(it.kinds).toEqual(['joined', 'left'])
    expect(it.me!.isTombstone).toBe(true)
  })
})
