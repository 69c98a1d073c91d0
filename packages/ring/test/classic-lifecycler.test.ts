// Tests ClassicLifecycler with a simulated clock and ring.
import { describe, expect, it } from 'vitest'
import { InstanceState } from '../src/instances/instance-desc.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { spreadMinimizingTokens } from '../src/tokens/tokens.ts'
import { I, ring } from './rings.ts'
import { SimulatedLifecycler } from './simulated-lifecycler.ts'

const many = (count: number) => Array.from({ length: count }, (_, index) => index * 1000)

const inOrder = spreadMinimizingTokens('ingester-zone-a-3', 'z', ['z'], { joinInOrder: true })

describe('ClassicLifecycler joining', () => {
  it('writes PENDING without tokens, then ACTIVE with all tokens, with increasing timestamps and one registration time', () => {
    const it = SimulatedLifecycler.classic()
    it.send({ kind: 'start' })
    expect(it.written.map(({ state, tokens, registered }) => ({ state, tokens, registered }))).toEqual([
      { state: 'PENDING', tokens: 0, registered: 1000 },
      { state: 'ACTIVE', tokens: 4, registered: 1000 },
    ])
    const times = it.written.map(({ timestamp }) => timestamp)
    expect(times).toEqual([...times].sort((a, b) => a - b))
    expect(it.kinds).toEqual(['joined'])
  })

  it('stays JOINING while the tokens are observed, replaces three lost ones, and is ACTIVE a full period later', () => {
    const it = SimulatedLifecycler.classic({ observePeriodMs: 5000 })
    it.send({ kind: 'start' })
    expect(it.me!.state).toBe(InstanceState.JOINING)
    const before = [...it.me!.tokens]
    it.pass(1)
    it.ring = it.ring.with([['a', I(1001, 'ACTIVE', before.slice(0, 3))]])
    it.pass(4)
    const after = [...it.me!.tokens]
    expect(after.filter((token) => before.includes(token))).toEqual(before.slice(3))
    expect(after).toHaveLength(4)
    it.pass(4.9)
    expect(it.me!.state).toBe(InstanceState.JOINING)
    it.pass(0.2)
    expect(it.me!.state).toBe(InstanceState.ACTIVE)
    expect(it.kinds).toEqual(['tokens-lost', 'joined'])
  })

  it('stays PENDING with heartbeats for joinAfterMs', () => {
    const it = SimulatedLifecycler.classic({ joinAfterMs: 20_000 })
    it.send({ kind: 'start' })
    it.pass(19.9)
    expect(it.me).toMatchObject({ state: InstanceState.PENDING, timestamp: 1015 })
    it.pass(0.1)
    expect(it.me).toMatchObject({ state: InstanceState.ACTIVE })
  })

  it('waits for a missing predecessor, and checks every second', () => {
    const it = SimulatedLifecycler.classic({ generator: inOrder })
    it.send({ kind: 'start' })
    it.pass(100)
    expect(it.me!.state).toBe(InstanceState.PENDING)
    it.ring = it.ring.with([['ingester-zone-a-2', I(1100, 'ACTIVE', [7])]])
    it.pass(1)
    expect(it.me!.state).toBe(InstanceState.ACTIVE)
  })

  it('joins after five minutes without the predecessor', () => {
    const it = SimulatedLifecycler.classic({ generator: inOrder })
    it.send({ kind: 'start' })
    it.pass(299)
    expect(it.me!.state).toBe(InstanceState.PENDING)
    it.pass(1)
    expect(it.me!.state).toBe(InstanceState.ACTIVE)
  })

  it('becomes ACTIVE immediately with enough saved tokens', () => {
    const it = SimulatedLifecycler.classic({ savedTokens: Uint32Array.of(1, 2, 3, 4), observePeriodMs: 5000 })
    it.send({ kind: 'start' })
    expect(it.written).toMatchObject([{ state: 'ACTIVE', tokens: 4 }])
    expect([...it.me!.tokens]).toEqual([1, 2, 3, 4])
  })

  it('keeps an incomplete set of saved tokens while PENDING, then adds the missing ones', () => {
    const it = SimulatedLifecycler.classic({ savedTokens: Uint32Array.of(1, 2), joinAfterMs: 60_000 })
    it.send({ kind: 'start' })
    it.pass(59)
    expect(it.me).toMatchObject({ state: InstanceState.PENDING })
    expect([...it.me!.tokens]).toEqual([1, 2])
    it.pass(1)
    expect(it.me!.tokens).toHaveLength(4)
    expect([...it.me!.tokens]).toEqual(expect.arrayContaining([1, 2]))
  })
})

describe('ClassicLifecycler after a restart', () => {
  it('resumes a LEAVING entry as ACTIVE, keeping its 64 tokens and filling up to 128', () => {
    const it = SimulatedLifecycler.classic({ tokenCount: 128 })
    it.ring = ring({ me: I(900, 'LEAVING', many(64)) })
    it.send({ kind: 'start' })
    expect(it.me).toMatchObject({ state: InstanceState.ACTIVE })
    expect(it.me!.tokens).toHaveLength(128)
    expect([...it.me!.tokens]).toEqual(expect.arrayContaining(many(64)))
  })

  it('trims an entry with 256 tokens to the configured 128', () => {
    const it = SimulatedLifecycler.classic({ tokenCount: 128 })
    it.ring = ring({ me: I(900, 'LEAVING', many(256)) })
    it.send({ kind: 'start' })
    expect(it.me!.tokens).toHaveLength(128)
    expect(many(256)).toEqual(expect.arrayContaining([...it.me!.tokens]))
  })

  it.each([0, 5000])('becomes ACTIVE after a crash while JOINING (observing for %i ms)', (observePeriodMs) => {
    const it = SimulatedLifecycler.classic({ observePeriodMs })
    it.ring = ring({ me: I(1000, 'JOINING', [1, 2, 3, 4]) })
    it.send({ kind: 'start' })
    it.pass(6)
    expect(it.me!.state).toBe(InstanceState.ACTIVE)
    expect([...it.me!.tokens]).toEqual([1, 2, 3, 4])
    expect(it.kinds).toEqual(['joined'])
  })

  it.each([1, 4, 8])('resumes an ACTIVE entry of %i tokens with the configured 4', (before) => {
    const it = SimulatedLifecycler.classic({ tokenCount: 4 })
    it.ring = ring({ me: I(900, 'ACTIVE', many(before), { registeredTimestamp: 3 }) })
    it.send({ kind: 'start' })
    expect(it.written).toEqual([{ state: 'ACTIVE', tokens: 4, timestamp: 1000, registered: 3 }])
    const kept = [...it.me!.tokens].filter((token) => many(before).includes(token))
    expect(kept).toHaveLength(Math.min(before, 4))
  })

  it('trims the saved tokens to the configured count', () => {
    const it = SimulatedLifecycler.classic({ tokenCount: 4, savedTokens: Uint32Array.from(many(8)) })
    it.send({ kind: 'start' })
    expect(it.written).toMatchObject([{ state: 'ACTIVE', tokens: 4 }])
  })
})

describe('ClassicLifecycler while running', () => {
  it('restores a removed entry on the next heartbeat, with its tokens and a new registration time', () => {
    const it = SimulatedLifecycler.classic()
    it.send({ kind: 'start' })
    const tokens = [...it.me!.tokens]
    it.time = 1001
    it.ring = RingDesc.empty
    it.pass(15)
    expect([...it.me!.tokens]).toEqual(tokens)
    expect(it.me).toMatchObject({ state: InstanceState.ACTIVE, registeredTimestamp: 1015 })
  })

  it('rejects a state transition that ingesters do not allow', () => {
    const it = SimulatedLifecycler.classic()
    it.send({ kind: 'start' })
    expect(() => it.send({ kind: 'set-state', state: InstanceState.PENDING })).toThrow(
      expect.objectContaining({
        code: 'STATE_CHANGE_REFUSED',
        message: 'changing instance state from ACTIVE -> PENDING is disallowed',
      }),
    )
  })
})

describe('ClassicLifecycler leaving', () => {
  it('advertises LEAVING with heartbeats until the final sleep ends, then writes a tombstone', () => {
    const it = SimulatedLifecycler.classic({ finalSleepMs: 20_000 })
    it.send({ kind: 'start' })
    it.send({ kind: 'leave' })
    it.pass(19)
    expect(it.me).toMatchObject({ state: InstanceState.LEAVING, timestamp: 1015 })
    it.pass(1)
    expect(it.me).toMatchObject({ state: InstanceState.LEFT, timestamp: 1020 })
  })

  it('keeps the LEAVING entry with keepOnLeave, and the next start takes it over', () => {
    const first = SimulatedLifecycler.classic({ keepOnLeave: true, finalSleepMs: 1000 })
    first.send({ kind: 'start' })
    const tokens = [...first.me!.tokens]
    first.send({ kind: 'leave' })
    first.pass(60)
    expect(first.me!.state).toBe(InstanceState.LEAVING)
    expect(first.kinds).toEqual(['joined', 'left'])
    const second = SimulatedLifecycler.classic()
    second.ring = first.ring
    second.time = 1060
    second.send({ kind: 'start' })
    expect(second.written).toMatchObject([{ state: 'ACTIVE', registered: 1000 }])
    expect([...second.me!.tokens]).toEqual(tokens)
  })

  it('removes an entry that is still PENDING', () => {
    const it = SimulatedLifecycler.classic({ joinAfterMs: 60_000 })
    it.send({ kind: 'start' })
    it.send({ kind: 'leave' })
    expect(it.me!.isTombstone).toBe(true)
    expect(it.kinds).toEqual(['left'])
  })
})
