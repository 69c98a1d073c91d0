// Joining, reading, following and leaving a ring, on virtual time, with two members that share a store.
import { describe, expect, it } from 'vitest'
import { Ring } from '../src/api/ring.ts'
import { InstanceState } from '../src/instances/instance-desc.ts'
import { ringDesc } from '../src/instances/merge-and-tombstones.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import type { RingChange } from '../src/lookup/ring-changes.ts'
import { fnv1a32, RingView } from '../src/lookup/ring-view.ts'
import type { RingOptions } from '../src/options/ring-options.ts'
import { I } from './rings.ts'
import { settle, VirtualStore, VirtualSystem } from './virtual-store.ts'

const world = () => {
  const system = new VirtualSystem()
  const store = new VirtualStore(system)
  const member = (id: string, options: Partial<RingOptions> = {}): Ring =>
    new Ring({ key: 'workers', store, instance: { id, address: `${id}:1` }, system, ...options })
  return { system, store, member }
}
const code = (expected: string) => expect.objectContaining({ code: expected })

describe('a ring', () => {
  it('can be read without joining', async () => {
    const { member } = world()
    const reader = member('r')
    expect(reader.owner('job')).toBeUndefined()
    expect(reader.instances()).toEqual([])
    await member('a').join()
    expect(reader.owner('job')).toMatchObject({ instance: { id: 'a' }, isLocal: false })
    expect(reader.isJoined).toBe(false)
  })

  it('has one owner for each key, the same for every member', async () => {
    const { member } = world()
    const [a, b] = [member('a'), member('b')]
    await Promise.all([a.join({ tokens: 64 }), b.join({ tokens: 64 })])
    const owned = { a: 0, b: 0 }
    // FNV-1a maps consecutive names to nearby tokens, so a hundred of them cover only a few arcs of the ring.
    for (let key = 0; key < 2000; key++) {
      const [seenByA, seenByB] = [a.owner(`job-${key}`)!, b.owner(`job-${key}`)!]
      expect(seenByA.instance.id).toBe(seenByB.instance.id)
      expect(seenByA.isLocal).toBe(seenByA.instance.id === 'a')
      expect(seenByB.isLocal).toBe(seenByB.instance.id === 'b')
      expect(seenByA.replicas.map(({ id }) => id).sort()).toEqual(['a', 'b'])
      expect(seenByA.instance.id).toBe(a.view().owner({ token: fnv1a32(`job-${key}`) })!.instance.id)
      owned[seenByA.instance.id as 'a' | 'b']++
    }
    expect(Math.min(owned.a, owned.b)).toBeGreaterThan(200)
    expect(a.hash()).toBe(b.hash())
  })

  it('finds replicas with a quorum, or throws with the reason', async () => {
    const { member } = world()
    const [a, b] = [member('a'), member('b')]
    expect(() => a.replicas('k')).toThrow(code('EMPTY_RING'))
    await a.join()
    expect(() => a.replicas('k')).toThrow(code('NOT_ENOUGH_REPLICAS'))
    await b.join()
    expect(a.replicas('k', { op: 'read' })).toMatchObject({ maxErrors: 0 })
    expect(a.replicas({ token: 5 }, { op: 0x0000ffff }).instances).toHaveLength(2)
    expect(() => a.replicas('k', { replicationFactor: 9 })).toThrow(code('REPLICATION_FACTOR_UNSUPPORTED'))
    expect(a.replicas('k', { replicationFactor: Number.NaN }).instances).toHaveLength(2)
    for (const replicationFactor of [0, -1, 1.5, Number.NaN])
      expect(() => a.owner('k', { replicationFactor })).toThrow(code('OPTION_INVALID'))
  })

  it('runs onLeaving when it leaves, and onFlush if that failed or is missing', async () => {
    const { member, system } = world()
    const a = member('a')
    const said: string[] = []
    const says = (what: string, error?: Error) => async () => {
      said.push(what)
      await new Promise<void>((resolve) => system.arm(20_000, resolve))
      if (error) throw error
    }
    const [taken, refused] = [says('handed over'), says('refused', new Error('no room'))]
    const saved = says('saved')
    const step = (op: string, status: string) => ({ op, status, seconds: 20 })
    for (const [options, expected, steps] of [
      [{ onLeaving: taken, onFlush: saved }, ['handed over'], [step('transfer', 'success')]],
      [
        { onLeaving: refused, onFlush: saved },
        ['refused', 'saved'],
        [step('transfer', 'fail'), step('flush', 'success')],
      ],
      [{ onFlush: saved }, ['saved'], [step('flush', 'success')]],
      [{}, [], []],
    ] as const) {
      await a.join(options)
      const left = a.leave()
      await system.advance(60_000)
      await left
      expect(said.splice(0)).toEqual(expected)
      expect(a.shutdown()).toEqual(steps)
    }
  })

  it('moves the keys of a member whose heartbeats stopped to the next member', async () => {
    const { member, system } = world()
    const [a, b] = [member('a'), member('b')]
    await Promise.all([a.join(), b.join()])
    const key = Array.from({ length: 100 }, (_, index) => `k${index}`).find((k) => a.owner(k)!.instance.id === 'b')!
    await b.close()
    await system.advance(60_000)
    expect(a.owner(key)!.instance.id).toBe('b')
    await system.advance(1)
    expect(a.owner(key)).toMatchObject({ instance: { id: 'a' }, isLocal: true })
    expect(a.view().owner(key)!.instance.id).toBe('b')
  })

  it('gives each tenant a shard, the same for every member', async () => {
    const { member } = world()
    const rings = Array.from({ length: 9 }, (_, index) => member(`m${index}`))
    await Promise.all(rings.map((ring) => ring.join({ tokens: 16 })))
    const shards = rings.map((ring) => ring.shard('tenant-1', 3))
    const ids = shards[0]!.instances.map(({ id }) => id)
    expect(ids).toHaveLength(3)
    for (const [index, shard] of shards.entries()) {
      expect(shard.instances.map(({ id }) => id)).toEqual(ids)
      expect(shard.isOurs).toBe(ids.includes(`m${index}`))
      expect(shard.owns('key')).toBe(shard.owner('key')!.isLocal)
    }
    expect(shards.filter((shard) => shard.owns('key'))).toHaveLength(1)
    expect(ids).toContain(shards[0]!.owner('key')!.instance.id)
    expect(rings[0]!.shard('tenant-1', 0).instances).toHaveLength(9)
    expect(() => rings[0]!.shard('tenant-1', -1)).toThrow(code('OPTION_INVALID'))
    expect(() => rings[0]!.shard(undefined as never, 3)).toThrow(code('OPTION_INVALID'))
  })

  it('reuses its view while nothing changes', async () => {
    const { member, system, store } = world()
    const a = member('a')
    await a.join()
    const before = a.view()
    await system.advance(1000)
    expect(a.view()).toBe(before)
    store.receive(RingDesc.of([['b', I(2_000_000)]]))
    expect(a.view()).not.toBe(before)
  })
})

describe('Ring.join', () => {
  it('cannot be repeated until the member has left', async () => {
    const { member } = world()
    const a = member('a')
    const joining = a.join()
    await expect(a.join()).rejects.toEqual(code('ALREADY_JOINED'))
    await joining
    expect(a.isJoined).toBe(true)
    await expect(a.join()).rejects.toEqual(code('ALREADY_JOINED'))
    await a.leave()
    expect(a.isJoined).toBe(false)
  })

  it('succeeds within the same second as a leave', async () => {
    const { member, system } = world()
    const a = member('a')
    await a.join()
    await a.leave()
    const joining = a.join()
    await system.advance(0)
    await joining
    expect(a.instances().map(({ id }) => id)).toEqual(['a'])
  })

  it('writes a heartbeat every period', async () => {
    const { member, system, store } = world()
    await member('a', { heartbeatPeriodMs: 10_000 }).join()
    await system.advance(35_000)
    expect(store.ring.get('a')!.timestamp).toBe(1_000_000 + 30)
  })

  it('with zero tokens registers a member that owns no keys', async () => {
    const { member } = world()
    const a = member('a')
    await a.join({ tokens: 0, state: 'PENDING' })
    expect(a.instances()).toMatchObject([{ id: 'a', state: 'PENDING' }])
    expect(a.owner('k')).toBeUndefined()
  })

  it('fails when the store rejects the write, and can be retried', async () => {
    const { member, system, store } = world()
    const a = member('a')
    store.failure = new Error('full')
    const joining = expect(a.join()).rejects.toEqual(
      expect.objectContaining({ code: 'JOIN_FAILED', cause: store.failure }),
    )
    await system.advance(10_000)
    await joining
    store.failure = undefined
    await a.join()
    expect(a.isJoined).toBe(true)
  })

  it.each([{ tokens: -1 }, { tokens: 1.5 }, { tokens: 65_537 }, { state: 'LEFT' }, { state: 'x' }])(
    'rejects the options %j',
    async (options) => {
      await expect(
        world()
          .member('a')
          .join(options as object),
      ).rejects.toEqual(code('OPTION_INVALID'))
    },
  )

  it('can be cancelled, and then leaves no entry', async () => {
    const { member, system, store } = world()
    const stop = new AbortController()
    const joining = expect(member('a').join({ observePeriodMs: 60_000, signal: stop.signal })).rejects.toEqual(
      code('NOT_JOINED'),
    )
    await system.advance(1000)
    expect(store.ring.get('a')!.isTombstone).toBe(false)
    stop.abort()
    await joining
    await system.advance(1000)
    expect(store.ring.get('a')!.isTombstone).toBe(true)
    await expect(member('b').join({ signal: AbortSignal.abort() })).rejects.toEqual(code('NOT_JOINED'))
    expect(store.ring.get('b')).toBeUndefined()
    const late = new AbortController()
    const c = member('c')
    await c.join({ signal: late.signal })
    late.abort()
    expect(c.isJoined).toBe(true)
  })

  it('applies a state and read-only flag that are set before it completes', async () => {
    const { member, store } = world()
    const tokenStore = { load: async () => Uint32Array.of(7), save: async () => {}, remove: async () => {} }
    const a = member('a', { tokenStore })
    const joining = a.join({ state: 'JOINING', tokens: 1 })
    await Promise.all([a.setState('ACTIVE'), a.setReadOnly(true), joining])
    expect(store.ring.get('a')).toMatchObject({ state: InstanceState.ACTIVE, readOnly: true })
    expect([...store.ring.get('a')!.tokens]).toEqual([7])
    await expect(member('b').setState('ACTIVE')).rejects.toEqual(code('NOT_JOINED'))
  })

  it('can be started again right after it was cancelled', async () => {
    const { member, system, store } = world()
    const a = member('a')
    const stop = new AbortController()
    store.failure = new Error('not now')
    const first = expect(a.join({ signal: stop.signal })).rejects.toEqual(code('NOT_JOINED'))
    await settle()
    stop.abort()
    await first
    const second = a.join()
    const third = expect(a.join()).rejects.toEqual(code('ALREADY_JOINED'))
    store.failure = undefined
    await system.advance(2000)
    await Promise.all([second, third])
    expect(a.isJoined).toBe(true)
  })

  it('is cancelled by another leave() while it waits for an earlier leave() to finish', async () => {
    const { member } = world()
    const a = member('a')
    await a.join()
    const [leaving, joining] = [a.leave(), expect(a.join()).rejects.toEqual(code('NOT_JOINED'))]
    await Promise.all([leaving, joining, a.leave()])
    expect(a.instances()).toEqual([])
  })

  it.each([0, 3])('registers %i tokens even if the previous run had more', async (tokens) => {
    const saved = Uint32Array.from({ length: 16 }, (_, index) => index * 2 ** 28)
    const tokenStore = { load: async () => saved, save: async () => {}, remove: async () => {} }
    const { member, store, system } = world()
    const a = member('a', { tokenStore })
    await a.join({ tokens })
    expect(a.instances()[0]!.tokens).toHaveLength(tokens)
    for (const token of a.instances()[0]!.tokens) expect(saved).toContain(token)
    await system.advance(60_000)
    expect(store.ring.get('a')!.tokens).toHaveLength(tokens)
    // The token count also applies to an entry left by a crash.
    await a.close()
    store.receive(store.ring.with([['a', store.ring.get('a')!.with({ timestamp: 1_000_100, tokens: saved })]]))
    const again = member('a')
    await again.join({ tokens })
    expect(again.instances()[0]!.tokens).toHaveLength(tokens)
  })

  it('resolves all pending state changes when the last one is in the ring', async () => {
    const { member } = world()
    const a = member('a')
    await a.join()
    await Promise.all([a.setState('JOINING'), a.setState('PENDING'), a.setState('ACTIVE')])
    await Promise.all([a.setReadOnly(true), a.setReadOnly(false), a.setReadOnly(true)])
    expect(a.instances()[0]).toMatchObject({ state: 'ACTIVE', isReadOnly: true })
  })

  it('warns both instances that share an id, once a minute, and not one that restarted at another address', async () => {
    for (const lifecycler of ['basic', 'classic'] as const) {
      const { member, system } = world()
      const warnings: unknown[] = []
      const start = async (address: string) => {
        const logger = { warn: (_message: string, fields?: unknown) => void warnings.push(fields) }
        const ring = member('host', { instance: { id: 'host', address }, logger })
        await ring.join({ lifecycler, tokens: 4 })
        return ring
      }
      const former = await start('10.0.0.1:1')
      await system.advance(15_000)
      await former.close()
      await start('10.0.0.2:1')
      await system.advance(30_000)
      expect(warnings).toEqual([])
      await start('10.0.0.3:1')
      await system.advance(50_000)
      const shared = { ring: 'workers', instance: 'host', code: 'HEARSAY_RING_ID_IN_USE' }
      expect(warnings).toHaveLength(2)
      expect(warnings).toEqual(
        expect.arrayContaining([
          { ...shared, address: '10.0.0.2:1', otherAddress: '10.0.0.3:1' },
          { ...shared, address: '10.0.0.3:1', otherAddress: '10.0.0.2:1' },
        ]),
      )
    }
  })

  it('does not warn about lost tokens when an instance with the same id overwrote the entry', async () => {
    const { member, system, store } = world()
    const warnings: unknown[] = []
    const instance = { id: 'host', address: '10.0.0.1:1' }
    await member('host', { instance, logger: { warn: (_message, fields) => warnings.push(fields) } }).join({
      tokens: 2,
    })
    store.receive(RingDesc.of([['host', I(1_000_000, 'ACTIVE', [7, 8], { addr: '10.0.0.2:1' })]]))
    await system.advance(15_000)
    expect([...store.ring.get('host')!.tokens]).toEqual([7, 8])
    expect(warnings).toEqual([expect.objectContaining({ code: 'HEARSAY_RING_ID_IN_USE', otherAddress: '10.0.0.2:1' })])
  })

  it('logs a warning when it loses tokens to another instance', async () => {
    const { member, system, store } = world()
    const warnings: unknown[] = []
    await member('b', { logger: { warn: (_message, fields) => warnings.push(fields) } }).join({ tokens: 2 })
    store.receive(RingDesc.of([['a', I(1_000_000, 'ACTIVE', [...store.ring.get('b')!.tokens])]]))
    await system.advance(15_000)
    expect(warnings).toEqual([{ ring: 'workers', instance: 'b', count: 2, code: 'HEARSAY_RING_TOKENS_TAKEN' }])
    expect(store.ring.get('b')!.tokens).toHaveLength(2)
  })
})

describe('Ring.leave', () => {
  it('removes the entry for all members and stops heartbeats', async () => {
    const { member, system, store } = world()
    const [a, b] = [member('a'), member('b')]
    await Promise.all([a.join(), b.join()])
    await a.leave()
    expect(store.ring.get('a')!.state).toBe(InstanceState.LEFT)
    expect(b.instances().map(({ id }) => id)).toEqual(['b'])
    const tombstone = store.ring.get('a')
    await system.advance(60_000)
    expect(store.ring.get('a')).toBe(tombstone)
  })

  it('does nothing for a member that has not joined, or has left', async () => {
    const { member } = world()
    const a = member('a')
    await a.leave()
    await a.join()
    await Promise.all([a.leave(), a.leave()])
    expect(a.instances()).toEqual([])
  })

  it('rejects a pending join', async () => {
    const { member, system, store } = world()
    const a = member('a')
    store.failure = new Error('not yet')
    const joining = expect(a.join()).rejects.toEqual(code('NOT_JOINED'))
    await settle()
    store.failure = undefined
    const leaving = a.leave()
    await system.advance(1000)
    await Promise.all([joining, leaving])
    expect(a.instances()).toEqual([])
  })

  it('with keepOnLeave, resolves once the entry is LEAVING, even if the store rejected the first write', async () => {
    const { member, system, store } = world()
    const a = member('a')
    await a.join({ keepOnLeave: true })
    store.failure = new Error('not now')
    const leaving = a.leave()
    await settle()
    store.failure = undefined
    await system.advance(2000)
    await leaving
    expect(store.ring.get('a')!.state).toBe(InstanceState.LEAVING)
  })

  it('keeps the process alive until it completes, unlike heartbeats', async () => {
    const { member, system } = world()
    const a = member('a')
    await a.join({ finalSleepMs: 60_000 })
    expect(system.isHeld).toBe(false)
    const leaving = a.leave()
    await settle()
    expect(system.isHeld).toBe(true)
    await system.advance(60_000)
    await leaving
  })

  it('rejects when the store rejects the removal', async () => {
    const { member, system, store } = world()
    const a = member('a')
    await a.join()
    store.failure = new Error('gone')
    const leaving = expect(a.leave()).rejects.toEqual(code('LEAVE_FAILED'))
    await system.advance(20_000)
    await leaving
  })
})

describe('Ring.claimTokens', () => {
  it('permanently takes over the tokens of a LEAVING instance', async () => {
    const { member, system } = world()
    const [a, b] = [member('a'), member('b')]
    await Promise.all([a.join({ tokens: 4, keepOnLeave: true }), b.join({ tokens: 4 })])
    const all = a.instances().flatMap(({ tokens }) => [...tokens])
    await expect(b.claimTokens('a')).rejects.toEqual(code('INSTANCE_HEALTHY'))
    await expect(b.claimTokens('x')).rejects.toEqual(code('INSTANCE_UNKNOWN'))
    await expect(member('c').claimTokens('a')).rejects.toEqual(code('NOT_JOINED'))
    await a.leave()
    await b.claimTokens('a')
    const held = () => b.instances().map(({ tokens }) => tokens.length)
    expect(held()).toEqual([0, 8])
    await system.advance(30_000)
    expect(held()).toEqual([0, 8])
    expect([...b.instances()[1]!.tokens]).toEqual(all.sort((x, y) => x - y))
  })
})

describe('Ring.claimTokens while another write is in flight', () => {
  const leavers = async () => {
    const { member, system, store } = world()
    const [a, b, c] = [member('a'), member('b'), member('c')]
    for (const ring of [a, b, c]) await ring.join({ tokens: 4, keepOnLeave: true })
    await Promise.all([a.leave(), b.leave()])
    return { a, c, system, store }
  }

  it('takes over the tokens of every claimed LEAVING instance', async () => {
    const { c } = await leavers()
    await Promise.all([c.setReadOnly(true), c.claimTokens('a'), c.claimTokens('b')])
    expect(c.instances().map(({ tokens }) => tokens.length)).toEqual([0, 0, 12])
  })

  it('rejects if the instance has become ACTIVE again', async () => {
    const { a, c } = await leavers()
    const claim = expect(Promise.all([c.setReadOnly(true), c.claimTokens('a')])).rejects.toEqual(
      code('INSTANCE_HEALTHY'),
    )
    await Promise.all([a.join({ tokens: 4 }), claim])
    expect(c.instances().map(({ tokens }) => tokens.length)).toEqual([4, 4, 4])
  })
})

describe('Ring.forget', () => {
  it('removes an instance without heartbeats for all members, and a running one reappears with its next heartbeat', async () => {
    const { member, system } = world()
    const [a, b, c] = [member('a'), member('b'), member('c')]
    await Promise.all([a.join(), b.join(), c.join()])
    await expect(a.forget('x')).rejects.toEqual(code('INSTANCE_UNKNOWN'))
    await expect(a.forget('b')).rejects.toEqual(code('INSTANCE_HEALTHY'))
    await b.close()
    await system.advance(61_000)
    await a.forget('b')
    await a.forget('c', { evenIfHealthy: true })
    expect(a.instances().map(({ id }) => id)).toEqual(['a'])
    await system.advance(15_000)
    expect(a.instances().map(({ id }) => id)).toEqual(['a', 'c'])
  })
})

describe('Ring.changes', () => {
  it('reports the instances that joined, changed and left, and ignores heartbeats', async () => {
    const { member, system, store } = world()
    const [a, b] = [member('a'), member('b')]
    await a.join()
    const stop = new AbortController()
    const seen: unknown[] = []
    const watching = (async () => {
      for await (const { joined, left, changed, view } of a.changes({ signal: stop.signal, initial: false })) {
        expect(view).toBeInstanceOf(RingView)
        seen.push({ joined, left, changed })
      }
    })()
    await system.advance(40_000)
    expect(seen).toEqual([])
    await b.join()
    await settle()
    store.receive(store.ring.with([['b', store.ring.get('b')!.with({ timestamp: 1_000_041, zone: 'z' })]]))
    await settle()
    await a.leave()
    await settle()
    stop.abort()
    await watching
    expect(seen[0]).toEqual({ joined: ['b'], left: [], changed: [] })
    expect(seen[1]).toEqual({ joined: [], left: [], changed: ['b'] })
    expect(seen.at(-1)).toEqual({ joined: [], left: ['a'], changed: [] })
  })

  it('reports the moved keys when a heartbeat times out, without any gossip', async () => {
    const { member, system } = world()
    const [a, b, c] = [member('a'), member('b'), member('c')]
    await Promise.all([a.join({ tokens: 4 }), b.join({ tokens: 4 }), c.join({ tokens: 0 })])
    await a.close()
    const seen: RingChange[] = []
    void (async () => {
      for await (const change of c.changes({ initial: false })) seen.push(change)
    })()
    await system.advance(60_000)
    expect(seen).toEqual([])
    await system.advance(1)
    expect(seen).toMatchObject([{ joined: [], left: [], changed: ['a'], gained: [], lost: [] }])
    expect(seen[0]!.moved.length).toBeGreaterThan(0)
    expect(seen[0]!.moved.every(({ from, to }) => from === 'a' && to === 'b')).toBe(true)
    await c.close()
  })

  it('reports instances that are declared dead, and their recovery', async () => {
    const { member, system } = world()
    const dead = new Set<string>()
    const watchers = new Set<() => void>()
    const deaths = {
      version: 0,
      isDead: ({ id }: { readonly id: string }) => dead.has(id),
      watch: (onChange: () => void) => {
        watchers.add(onChange)
        return () => watchers.delete(onChange)
      },
    }
    const told = (act: () => void) => {
      act()
      deaths.version++
      for (const watcher of watchers) watcher()
    }
    const [a, b] = [member('a', { deaths }), member('b')]
    await Promise.all([a.join({ tokens: 4 }), b.join({ tokens: 4 })])
    // A hash belongs to the next token. A list of keys can miss all of four random ranges.
    const theirs = a.instances().find(({ id }) => id === 'b')!.tokens[0]! - 1
    expect(a.owns({ token: theirs })).toBe(false)
    const changes = a.changes({ initial: false })
    const next = changes.next()
    told(() => dead.add('b'))
    await settle()
    const death: RingChange = (await next).value
    expect(death).toMatchObject({ joined: [], left: [], changed: ['b'], lost: [] })
    expect(death.gained.every(({ from, to }) => from === 'b' && to === 'a')).toBe(true)
    expect([
      a.owns({ token: theirs }),
      a.shard('t', 0).owns({ token: theirs }),
      a.owner({ token: theirs })!.replicas.length,
    ]).toEqual([true, true, 1])
    // Replica lookups ignore deaths, to match dskit's clients.
    expect(a.replicas({ token: theirs }, { op: 'read' }).instances).toHaveLength(2)
    const reading = { followsMembership: true }
    expect(a.view(reading).instances.map(({ isHeartbeatHealthy }) => isHeartbeatHealthy)).toEqual([true, false])
    expect(() => a.replicas({ token: theirs }, { op: 'read', reading })).toThrow('unhealthy instances: b:1')
    expect([a.instances().length, a.working().length]).toEqual([2, 1])
    told(() => dead.delete('b'))
    expect((await changes.next()).value).toMatchObject({ changed: ['b'], gained: [] })
    expect(a.owns({ token: theirs })).toBe(false)
    await a.close()
    await changes.next()
    expect(watchers.size).toBe(0)
    await system.advance(0)
  })

  it('includes changes between the call and the first read', async () => {
    const { member } = world()
    const a = member('a')
    const changes = a.changes({ initial: false })
    await a.join()
    expect((await changes.next()).value).toMatchObject({ joined: ['a'] })
  })

  it('ends when the ring is closed', async () => {
    const { member } = world()
    const a = member('a')
    const next = a.changes({ initial: false }).next()
    await a.close()
    expect(await next).toMatchObject({ done: true })
  })
})

describe('Ring.close', () => {
  it('stops heartbeats without leaving, and rejects further calls', async () => {
    const { member, system, store } = world()
    const a = member('a')
    await a.join()
    await a.close()
    await a[Symbol.asyncDispose]()
    const entry = store.ring.get('a')
    await system.advance(60_000)
    expect(store.ring.get('a')).toBe(entry)
    expect(system.armed).toBe(0)
    await expect(a.join()).rejects.toEqual(code('CLOSED'))
    expect(() => a.changes({ initial: false })).toThrow(code('CLOSED'))
    expect(a.instances()).toHaveLength(1)
  })

  it('rejects pending calls', async () => {
    const { member, store } = world()
    const a = member('a')
    store.failure = new Error('never')
    const joining = expect(a.join()).rejects.toEqual(code('CLOSED'))
    await a.close()
    await joining
  })
})

describe('the Ring constructor', () => {
  it.each([
    { key: '' },
    { key: undefined as never },
    { instance: { id: 7 as never, address: 'x' } },
    { instance: { id: '', address: 'x' } },
    { heartbeatPeriodMs: 0 },
    { replicationFactor: 0 },
    { heartbeatTimeoutMs: -1 },
    { heartbeatPeriodMs: 60_001 },
    { heartbeatPeriodMs: 5000, heartbeatTimeoutMs: 4999 },
  ])('rejects the options %j', (options) => {
    expect(() => world().member('a', options)).toThrow(code('OPTION_INVALID'))
  })

  it('lists all invalid options in one error that names the instance', () => {
    const options = { replicationFactor: 0, heartbeatPeriodMs: 3000, heartbeatTimeoutMs: 2000, autoForgetAfterMs: 0 }
    const problems = ['replicationFactor', 'heartbeatPeriodMs', 'autoForgetAfterMs', 'instance a']
    expect(() => world().member('a', options)).toThrow(new RegExp(problems.join('.*')))
  })

  it('shortens the default heartbeat period for a short timeout', async () => {
    const { member, system } = world()
    const a = member('a', { heartbeatTimeoutMs: 8000 })
    await a.join()
    for (let second = 0; second < 30; second++) {
      await system.advance(1000)
      expect(a.owner('job')?.isLocal).toBe(true)
    }
  })

  it('declares the ring value type to the store', () => {
    const { store, system } = world()
    const declared: unknown[] = []
    const declaring = Object.assign(store, { declare: (type: unknown) => void declared.push(type) })
    new Ring({ key: 'k', store: declaring, instance: { id: 'a', address: 'a:1' }, system })
    expect(declared).toEqual([ringDesc])
  })
})
