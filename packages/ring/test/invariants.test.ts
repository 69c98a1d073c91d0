// Checks the invariants that the stateful classes state beside their fields, after each step of a random history.
// Other files check those of `RingDesc` (`ring-desc`), of views (`derived-views`), of quorums (`do-until-quorum`,
// `do-batch`), and of `Ring` and `Registration` (`ring-random-calls`).

import { asUnixMs } from '@hearsay/kv'
import { Histogram } from '@hearsay/kv/internal'
import { type Deferred, deferred } from '@hearsay/runtime/internal'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { DelayTracker } from '../src/api/delay-tracker.ts'
import { Ring } from '../src/api/ring.ts'
import { RingCache } from '../src/api/ring-cache.ts'
import { pauseEndMs } from '../src/instances/heartbeat-pause.ts'
import { InstanceState } from '../src/instances/instance-desc.ts'
import { ENDED_MARK, markIn, markOfMember, withMark } from '../src/instances/marks.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { MAX_EDIT_ATTEMPTS } from '../src/lifecycler/lifecycler.ts'
import { instanceRegister, OwnEntry } from '../src/lifecycler/own-entry.ts'
import { SilenceWatch } from '../src/lifecycler/silence-watch.ts'
import { DeadInstances, Readiness } from '../src/lookup/ring-changes.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { RecentMap, ShardCache } from '../src/lookup/shard-cache.ts'
import { DeadMembers } from '../src/members/dead-members.ts'
import { LateHeartbeats } from '../src/members/late-heartbeats.ts'
import { OwnInstances } from '../src/members/own-instances.ts'
import { RingMerges } from '../src/members/ring-merges.ts'
import { beacon, DELAY_TRACKER_KEY, propagationDelayTracker } from '../src/mimir/beacons.ts'
import { partitionRingDesc } from '../src/partitions/merge-and-tombstones.ts'
import { PartitionLifecycler } from '../src/partitions/partition-lifecycler.ts'
import { PartitionRing } from '../src/partitions/partition-ring.ts'
import { PartitionRingDesc } from '../src/partitions/partition-ring-desc.ts'
import { PartitionRingView } from '../src/partitions/partition-ring-view.ts'
import { ClientPool } from '../src/requests/client-pool.ts'
import { TokenSaver } from '../src/tokens/token-saver.ts'
import { randomTokens } from '../src/tokens/tokens.ts'
import { Members } from './members.ts'
import { at, I, ring } from './rings.ts'
import { SimulatedLifecycler } from './simulated-lifecycler.ts'
import { settle, VirtualStore, VirtualSystem } from './virtual-store.ts'

/** Random steps. An action that is listed twice is twice as likely. `pick` selects its target. */
const history = <const Action>(...actions: Action[]) =>
  fc.array(fc.record({ action: fc.constantFrom(...actions), pick: fc.nat(59) }), { maxLength: 40, size: 'max' })
const few = { numRuns: runs(400) }
const idOf = (pick: number): string => 'abc'[pick % 3]!

type Effect<Value> = { readonly kind: string; readonly edit?: (ring: Value) => Value }
interface Machine<Value> {
  handle(input: object, now: number, wallNow: number): readonly Effect<Value>[]
  nextDeadline(): { readonly at: number } | undefined
}
const lifecyclerSteps = history('write', 'write', 'write', 'lose', 'fail', 'deadline', 'deadline', 'request')

/**
 * Runs a lifecycler whose edits complete, fail or are lost at random times, and then makes it leave while all edits
 * fail. `requests` are the inputs that a user can cause.
 */
function expectOrderlyLifecycle<Value>(
  machine: Machine<Value>,
  empty: Value,
  requests: readonly object[],
  steps: readonly { action: string; pick: number }[],
): void {
  const edits: ((ring: Value) => Value)[] = []
  const kinds: string[] = []
  let stored = empty
  let now = 0
  const isGone = (): boolean => kinds.includes('left') || kinds.includes('failed')
  const send = (input: object): void => {
    for (const { kind, edit } of machine.handle(input, now, 1e9 + now)) {
      expect(isGone()).toBe(false)
      kinds.push(kind)
      if (edit) edits.push(edit)
    }
    expect(edits.length).toBeLessThanOrEqual(1)
    expect(machine.nextDeadline() === undefined).toBe(isGone() || edits.length === 1)
  }
  const step = (action: string): void => {
    if (action === 'deadline') {
      now = Math.max(now, machine.nextDeadline()?.at ?? now)
      return send({ kind: 'deadline', ring: stored })
    }
    const edit = edits.shift()
    if (edit === undefined) return
    if (action === 'fail') return send({ kind: 'edit-failed', cause: new Error('broken'), isFinal: false })
    const next = edit(stored)
    if (action === 'write') stored = next
    send({ kind: 'edited', ring: stored })
  }
  send({ kind: 'start' })
  for (const { action, pick } of steps)
    if (action === 'request') send(requests[pick % requests.length]!)
    else step(action)
  send({ kind: 'leave' })
  // Besides the attempts at removal, an edit may be in flight, and one more advertises the leave.
  for (let failures = 0; failures < MAX_EDIT_ATTEMPTS + 2; failures++) {
    step('fail')
    if (kinds.includes('leaving')) send({ kind: 'handed-over' })
    step('deadline')
  }
  expect(isGone()).toBe(true)
  for (const once of ['joined', 'leaving']) expect(kinds.indexOf(once)).toBe(kinds.lastIndexOf(once))
}

it.each(['basic', 'classic'] as const)(
  'a %s lifecycler has either one edit in flight or a deadline, joins at most once, and is silent after its end',
  async (kind) => {
    const period = fc.constantFrom(0, 3000)
    const options = fc.record({ observePeriodMs: period, finalSleepMs: period, keepOnLeave: fc.boolean() })
    const requests = [
      { kind: 'set-read-only', readOnly: true },
      { kind: 'claim-tokens', from: 'other' },
      { kind: 'clock-jumped' },
      { kind: 'handed-over' },
      { kind: 'leave' },
      // The classic lifecycler refuses most changes of state.
      ...(kind === 'basic' ? [{ kind: 'set-state', state: InstanceState.JOINING }] : []),
    ]
    await fc.assert(
      fc.property(options, lifecyclerSteps, (options, steps) =>
        expectOrderlyLifecycle<RingDesc>(SimulatedLifecycler[kind](options).machine, RingDesc.empty, requests, steps),
      ),
      few,
    )
  },
)

it('PartitionLifecycler has either one edit in flight or a deadline, joins at most once, and is silent after its end', async () => {
  const options = fc.record({ createPartition: fc.boolean(), removeOwnerOnLeave: fc.boolean() })
  await fc.assert(
    fc.property(options, lifecyclerSteps, (options, steps) => {
      const machine = new PartitionLifecycler({ instanceId: 'me', partition: 0, ...options })
      expectOrderlyLifecycle<PartitionRingDesc>(machine, PartitionRingDesc.empty, [{ kind: 'leave' }], steps)
    }),
    few,
  )
})

const memberEvents = history('join', 'alive', 'suspect', 'fail', 'leave', 'update')
const addresses = ['10.0.0.1:1', '10.0.0.1:2', '10.0.0.2:1', '10.0.0.3:1']
const memberOf = (pick: number) => ({ name: idOf(pick), address: addresses[pick % 4]!, incarnation: 1 })

it('DeadMembers answers alike by name, mark and address, and raises its version when an answer changes', async () => {
  const everyone = Array.from({ length: 12 }, (_, pick) => memberOf(pick))
  await fc.assert(
    fc.property(memberEvents, (steps) => {
      const members = new DeadMembers(new VirtualSystem())
      const model = new Map<string, { address: string; status: string }>()
      let before: { version: number; dead: string } | undefined
      for (const { action: type, pick } of steps) {
        const member = memberOf(pick)
        members.memberChanged({ type, member })
        const status = type === 'fail' || type === 'leave' ? 'dead' : type === 'suspect' ? type : 'alive'
        if (type !== 'update') model.set(member.name, { address: member.address, status })
        const answers = everyone.map((each) => {
          const known = model.get(each.name)
          const here = [...model.values()].filter(({ address }) => address === each.address)
          const isAlive = known?.address === each.address && known.status === 'alive'
          const isDead = members.isDead({ id: 'x', address: each.address, memberMark: undefined, heartbeatAtMs: 0 })
          return {
            isDead,
            found: [members.member(each.name)?.address, members.nameIfAlive(markOfMember(each)), isDead],
            wanted: [
              known?.address,
              isAlive ? each.name : undefined,
              here.length > 0 && here.every(({ status }) => status === 'dead'),
            ],
          }
        })
        expect(answers.map(({ found }) => found).join()).toBe(answers.map(({ wanted }) => wanted).join())
        const now = { version: members.version, dead: answers.map(({ isDead }) => isDead).join() }
        if (before && before.dead !== now.dead) expect(now.version).toBeGreaterThan(before.version)
        before = now
      }
    }),
    few,
  )
})

it('DeadMembers remembers exactly the 10,000 latest deaths, after any history', async () => {
  await fc.assert(
    fc.property(memberEvents, (steps) => {
      const members = new DeadMembers(new VirtualSystem())
      for (const { action: type, pick } of steps) members.memberChanged({ type, member: memberOf(pick) })
      for (let index = 0; index <= 10_000; index++)
        members.memberChanged({ type: 'fail', member: { name: `${index}`, address: `h${index}:1`, incarnation: 1 } })
      expect([members.member('0')?.isLive, members.member('1')?.isLive]).toEqual([undefined, false])
    }),
    { numRuns: runs(20, 2), endOnFailure: true },
  )
})

it('LateHeartbeats has one timer while there is a suspect and a ring, and none after an idle check', async () => {
  await fc.assert(
    fc.property(history('suspect', 'alive', 'fail', 'update', 'store', 'delete', 'wait'), async (steps) => {
      const system = new VirtualSystem()
      const late = new LateHeartbeats('self', { nameIfAlive: () => undefined }, () => {}, system)
      const [suspects, keys] = [new Set<string>(), new Set<string>()]
      for (const { action, pick } of steps) {
        if (action === 'wait') await system.advance(5000)
        else if (action === 'store' || action === 'delete') {
          keys[action === 'store' ? 'add' : 'delete'](idOf(pick))
          late.storeChanged(idOf(pick), action === 'store' ? RingDesc.empty : undefined)
        } else {
          if (action !== 'update') suspects[action === 'suspect' ? 'add' : 'delete'](idOf(pick))
          late.memberChanged({ type: action, member: memberOf(pick) })
        }
        const isNeeded = suspects.size > 0 && keys.size > 0
        expect(system.armed).toBeGreaterThanOrEqual(Number(isNeeded))
        expect(system.armed).toBeLessThanOrEqual(Number(isNeeded || action !== 'wait'))
      }
      late.close()
      expect(system.armed).toBe(0)
    }),
    few,
  )
})

it("OwnInstances counts claims, and removes the member's mark from exactly the entries that have none", async () => {
  const mark = markOfMember(memberOf(0))
  await fc.assert(
    fc.property(history('claim', 'release', 'wait'), async (steps) => {
      const system = new VirtualSystem()
      const store = new VirtualStore(system)
      const own = new OwnInstances(store, system, () => mark)
      const claims: { id: string; release(): void }[] = []
      for (const { action, pick } of steps) {
        if (action === 'claim') {
          claims.push({ id: idOf(pick), ...own.claim('ring', idOf(pick)) })
          const entry = I(Math.floor(system.wallNow() / 1000), 'ACTIVE', [], { versions: withMark(undefined, mark) })
          store.ring = store.ring.with([[idOf(pick), entry]])
        } else if (action === 'release') claims.splice(pick % claims.length, 1)[0]?.release()
        else {
          await system.advance(1000)
          const marked = [...store.ring].filter(([, { versions }]) => markIn(versions) === mark).map(([id]) => id)
          expect(marked).toEqual([...new Set(claims.map(({ id }) => id))].sort())
        }
        expect(system.armed).toBeLessThanOrEqual(action === 'wait' ? 0 : 1)
      }
      own.close()
      own.checkSoon('ring')
      expect(system.armed).toBe(0)
    }),
    few,
  )
})

it('OwnInstances sets a timer only for a change with a stale entry, and retries a failed correction', async () => {
  const mark = markOfMember(memberOf(0))
  const system = new VirtualSystem()
  const store = new VirtualStore(system)
  const own = new OwnInstances(store, system, () => mark)
  const write = (id: string, writer: number): number => {
    const entry = I(Math.floor(system.wallNow() / 1000), 'ACTIVE', [], { versions: withMark(undefined, writer) })
    store.ring = store.ring.with([[id, entry]])
    own.storeChanged('ring', store.ring)
    return system.armed
  }
  own.claim('ring', 'running')
  expect([write('running', mark), write('other', mark + 1), write('stale', mark)]).toEqual([0, 0, 1])
  vi.spyOn(store, 'update').mockRejectedValueOnce(new Error('the disk is full'))
  await system.advance(1000)
  expect(write('other', mark + 1)).toBe(1)
  await system.advance(1000)
  expect(markIn(store.ring.get('stale')!.versions)).toBe(ENDED_MARK)
  expect(write('other', mark + 1)).toBe(0)
})

it('SilenceWatch reports exactly the entries that it has seen unchanged for too long', async () => {
  await fc.assert(
    fc.property(history('heartbeat', 'remove', 'wait', 'wait'), (steps) => {
      const system = new VirtualSystem()
      const watch = new SilenceWatch(system, undefined, pauseEndMs)
      const seenAt = new Map<string, number>()
      let stored = RingDesc.empty
      watch.silentFor(50, stored, at(0))
      for (const [index, { action, pick }] of steps.entries()) {
        if (action === 'wait') system.time += pick
        else stored = stored.with([[idOf(pick), action === 'remove' ? undefined : I(index + 1)]])
        if (action === 'heartbeat') seenAt.set(idOf(pick), system.time)
        const silent = stored.names().filter((id) => system.time - seenAt.get(id)! > 50)
        expect([...watch.silentFor(50, stored, at(pick))]).toEqual(silent)
      }
    }),
    few,
  )
})

it('DeadInstances returns what filtering from scratch does, through heartbeats, deaths and revivals', async () => {
  await fc.assert(
    fc.property(history('heartbeat', 'heartbeat', 'toggle', 'remove', 'look back'), (steps) => {
      const dead = new Set<string>()
      const deaths = { version: 0, isDead: ({ id }: { id: string }) => dead.has(id), watch: () => () => {} }
      const instances = new DeadInstances(deaths)
      let stored = RingDesc.empty
      const views = [new RingView(stored, at(1000))]
      for (const [index, { action, pick }] of steps.entries()) {
        const id = idOf(pick)
        if (action === 'toggle') {
          if (!dead.delete(id)) dead.add(id)
          deaths.version++
        } else if (action !== 'look back') {
          stored = stored.with([[id, action === 'remove' ? undefined : I(960 + index, 'ACTIVE', [pick % 3])]])
          views.push(new RingView(stored, at(1000), {}, views.at(-1)))
        }
        const view = views.at(action === 'look back' ? pick % views.length : -1)!
        const listed = (some: RingView['instances']): string => some.map((one) => one.id + one.heartbeatAtMs).join()
        expect(listed(instances.leftOut(view).instances)).toBe(
          listed(view.instances.filter((one) => !dead.has(one.id))),
        )
      }
    }),
    few,
  )
})

it('Readiness is ready from the first time that every check has been healthy for minReadyMs', async () => {
  const views = {
    healthy: new RingView(ring({ me: I(1000, 'ACTIVE', [1]) }), at(1000)),
    joining: new RingView(ring({ me: I(1000, 'JOINING', [1]) }), at(1000)),
  }
  await fc.assert(
    fc.property(history('healthy', 'healthy', 'joining'), (steps) => {
      const readiness = new Readiness({ minReadyMs: 3 })
      let seen = ''
      for (const [now, { action }] of steps.entries()) {
        seen += action[0]
        expect(readiness.whyNot(views[action], 'me', now) === undefined).toBe(seen.includes('hhhh'))
      }
    }),
    few,
  )
})

it('RecentMap keeps the most recent half of its limit, and never more than the limit', async () => {
  await fc.assert(
    fc.property(fc.constantFrom(2, 4, 6), history('get'), (limit, steps) => {
      const replayed = (): RecentMap<number, number> => {
        const map = new RecentMap<number, number>(limit)
        for (const { pick } of steps) expect(map.get(pick % 10, () => pick % 10)).toBe(pick % 10)
        return map
      }
      // A lookup changes the map, so each key is looked up in a replay of its own.
      const newestFirst = [...new Set(steps.map(({ pick }) => pick % 10).reverse())]
      const kept = newestFirst.filter((key) => replayed().get(key, () => -1) === key)
      expect(kept.length).toBeLessThanOrEqual(limit)
      expect(kept.slice(0, limit >> 1)).toEqual(newestFirst.slice(0, limit >> 1))
    }),
    { numRuns: runs(200) },
  )
})

it("ShardCache draws a shard only if it is not among the tenant's last 8 draws", async () => {
  await fc.assert(
    fc.property(history('a', 'a', 'a', 'b'), (steps) => {
      const cache = new ShardCache<string>(() => 1)
      const draws = { a: [] as string[], b: [] as string[] }
      for (const { action: tenant, pick } of steps) {
        const shard = `${tenant} ${pick % 5} ${pick % 2}`
        const expected = draws[tenant].length + Number(!draws[tenant].slice(-8).includes(shard))
        const draw = (): string => {
          draws[tenant].push(shard)
          return shard
        }
        expect([cache.get(tenant, pick % 5, pick % 2, draw), draws[tenant].length]).toEqual([shard, expected])
      }
    }),
    few,
  )
})

it('RingCache creates one ring for each key and set of options, and lists each once', async () => {
  await fc.assert(
    fc.property(history('a', 'b'), (steps) => {
      const cache = new RingCache(() => expect.unreachable())
      const model = new Map<string, Ring>()
      const newest = new Map<string, Ring>()
      for (const { action: key, pick } of steps) {
        const [id, one] = [`${key}${pick % 3}`, pick % 3]
        const created = {} as Ring
        if (!model.has(id)) {
          model.set(id, created)
          newest.set(key, created)
        }
        const options = pick % 2 ? { one, two: 2 } : { two: 2, one, three: undefined }
        expect(cache.get(key, options, () => created)).toBe(model.get(id))
        expect(cache.usual(key, {})).toBe(newest.get(key))
        expect(cache.all().length).toBe(model.size)
      }
    }),
    few,
  )
})

it('ClientPool has at most one open client for each address, and closes every client once', async () => {
  await fc.assert(
    fc.property(history('get', 'get', 'create', 'create', 'refuse', 'remove', 'check'), async (steps) => {
      const system = new VirtualSystem()
      type Client = { address: string; closes: number; isCreated: boolean; end: Deferred }
      const all: Client[] = []
      const pending: Client[] = []
      const pooled = new Map<string, Client>()
      const pool = new ClientPool<Client>({
        create(address) {
          const client: Client = { address, closes: 0, isCreated: false, end: deferred() }
          all.push(client)
          pending.push(client)
          pooled.set(address, client)
          return client.end.promise.then(() => client)
        },
        close: (client) => client.closes++,
        addresses: () => ['a', 'b'],
        checkIntervalMs: 10,
        system,
      })
      const create = (client: Client): void => {
        client.isCreated = true
        client.end.resolve()
      }
      const expectOnlyPooledOpen = (): void =>
        expect(all.map(({ closes }) => closes)).toEqual(
          all.map((client) => Number(client.isCreated && pooled.get(client.address) !== client)),
        )
      for (const { action, pick } of steps) {
        if (action === 'get') pool.get(idOf(pick)).catch(() => {})
        else if (action === 'remove' || action === 'check') {
          pooled.delete(action === 'remove' ? idOf(pick) : 'c')
          if (action === 'remove') pool.remove(idOf(pick))
          else await system.advance(10)
        } else
          for (const client of pending.splice(pick % pending.length, 1)) {
            if (action === 'create') create(client)
            else client.end.reject(new Error('refused'))
            if (action === 'refuse' && pooled.get(client.address) === client) pooled.delete(client.address)
          }
        await settle()
        expect([pool.size, pool.addresses(), system.armed]).toEqual([pooled.size, [...pooled.keys()], 1])
        expectOnlyPooledOpen()
      }
      const closed = pool.close()
      pooled.clear()
      for (const client of pending) create(client)
      await closed
      await settle()
      expectOnlyPooledOpen()
      expect([pool.size, system.armed]).toEqual([0, 0])
    }),
    few,
  )
})

it('TokenSaver runs one save at a time, only of the latest tokens, and has stored them when it closes', async () => {
  await fc.assert(
    fc.property(history('save', 'succeed', 'fail', 'wait'), async (steps) => {
      const system = new VirtualSystem()
      const inFlight: { token: number | undefined; end: Deferred }[] = []
      let latest: number | undefined
      let stored: number | undefined
      let outdatedSaves = 0
      const save = ([token]: Uint32Array): Promise<void> => {
        if (token !== latest) outdatedSaves++
        inFlight.push({ token, end: deferred() })
        return inFlight.at(-1)!.end.promise
      }
      const succeed = (): void => {
        stored = inFlight[0]?.token ?? stored
        inFlight.shift()?.end.resolve()
      }
      const saver = new TokenSaver({ load: async () => undefined, save, remove: async () => {} }, system, () => {})
      for (const { action, pick } of steps) {
        if (action === 'save') {
          latest = pick % 3
          saver.save(Uint32Array.of(latest))
        } else if (action === 'succeed') succeed()
        else if (action === 'fail') inFlight.shift()?.end.reject(new Error('ENOSPC'))
        await system.advance(action === 'wait' ? 10 * pick : 0)
        expect(inFlight.length + system.armed).toBeLessThanOrEqual(1)
      }
      let isClosed = false
      void saver.close().then(() => (isClosed = true))
      for (let turn = 0; turn <= steps.length && !isClosed; turn++) await settle().then(succeed).then(settle)
      expect([isClosed, stored, outdatedSaves, system.armed]).toEqual([true, latest, 0, 0])
    }),
    few,
  )
})

it('RingMerges has at most one timer, warns at most once in a window, and names 2 to 5 instances', async () => {
  await fc.assert(
    fc.property(history('arrive', 'arrive', 'arrive', 'arrive', 'leave', 'wait'), async (steps) => {
      const system = new VirtualSystem()
      const named: number[] = []
      const merges = new RingMerges({
        name: 'me',
        system,
        warnOfMerge: (_, { instances }) => void named.push(instances.split(', ').length),
      })
      let stored = RingDesc.empty
      const arrive = (name: string): void => {
        merges.memberChanged({ type: 'join', member: { name, address: name, incarnation: 1 } })
        stored = stored.with([[name, I(1000, 'ACTIVE', [], { registeredTimestamp: 1 })]])
        merges.storeChanged('ring', stored)
      }
      arrive('first')
      await system.advance(5000)
      for (const { action, pick } of steps) {
        if (action === 'arrive') arrive(`${pick}`)
        else if (action === 'wait') await system.advance(20 * pick)
        else merges.memberChanged({ type: action, member: { name: `${pick}`, address: `${pick}`, incarnation: 1 } })
        expect(system.armed + named.length).toBeLessThanOrEqual(1)
      }
      merges.close()
      for (const name of ['x', 'y']) arrive(name)
      expect([system.armed, named.filter((count) => count < 2 || count > 5)]).toEqual([0, []])
    }),
    few,
  )
})

it("DelayTracker measures each other member's beacon once, and counts its own only as published", async () => {
  await fc.assert(
    fc.property(history('receive', 'wait'), async (steps) => {
      const members = new Members()
      const { store, system } = members.parts('me')
      store.declare(propagationDelayTracker)
      const host = { kv: store, name: 'me', delays: new Histogram() }
      const tracker = new DelayTracker(host, { beaconIntervalMs: 40 }, undefined, system)
      tracker.start()
      for (const { action, pick } of steps) {
        const received = new Map([[`${1 + (pick % 9)}`, beacon(asUnixMs(system.wallNow()), 'other')]])
        if (action === 'receive')
          await members.finish(store.mergeIn(DELAY_TRACKER_KEY, propagationDelayTracker, received))
        await members.wait(action === 'wait' ? pick : 0)
        const beacons = [...(store.get(DELAY_TRACKER_KEY, propagationDelayTracker)?.values() ?? [])]
        const own = beacons.filter(({ publishedBy }) => publishedBy === 'me').length
        expect(tracker.metrics).toMatchObject({ beaconsPublished: own, beaconsReceived: beacons.length - own })
      }
      tracker.close()
    }),
    { numRuns: runs(100, 10) },
  )
})

it('OwnEntry writes rising timestamps, the requested flag, and its full number of uncontested tokens', async () => {
  await fc.assert(
    fc.property(history('write', 'write', 'lose', 'contest', 'forget', 'flag'), (steps) => {
      const generator = randomTokens(new VirtualSystem().random)
      const own = new OwnEntry({
        instance: { id: 'me', address: 'me:1' },
        tokenCount: 4,
        generator,
        heartbeatPeriodMs: 1000,
      })
      let stored = own.registered(RingDesc.empty, instanceRegister(InstanceState.ACTIVE).register, 1, at(1000))
      let last = own.learn(stored)!.entry
      let readOnly = false
      for (const { action, pick } of steps) {
        // The lower id wins a contested token.
        if (action === 'contest') stored = stored.with([['a', I(1000, 'ACTIVE', [last.tokens[pick % 4]!])]])
        else if (action === 'forget') stored = stored.with([['me', undefined]])
        else if (action === 'flag') {
          readOnly = pick % 2 === 0
          own.setReadOnly(readOnly)
        } else if (action === 'lose') own.renewed(stored, true, at(1000))
        else {
          const wasForgotten = stored.get('me') === undefined
          stored = own.renewed(stored, true, at(1000))
          const { entry, lostCount } = own.learn(stored)!
          const contested = (tokens: Uint32Array): number =>
            tokens.filter((one) => stored.get('a')?.tokens.includes(one)).length
          if (wasForgotten) expect(entry.tokens).toEqual(last.tokens)
          else expect([entry.tokens.length, contested(entry.tokens), lostCount]).toEqual([4, 0, contested(last.tokens)])
          expect([entry.readOnly, entry.timestamp > last.timestamp]).toEqual([readOnly, true])
          last = entry
        }
      }
    }),
    few,
  )
})

it('the cached view of a Ring equals a new one, as entries change and heartbeats time out', async () => {
  await fc.assert(
    fc.property(history('heartbeat', 'remove', 'wait', 'wait'), async (steps) => {
      const system = new VirtualSystem()
      const store = new VirtualStore(system)
      const reader = new Ring({ key: 'ring', store, system, instance: { id: 'me', address: 'me:1' } })
      const described = ({ instances }: RingView): string =>
        instances.map((one) => one.id + one.isHeartbeatHealthy).join()
      for (const { action, pick } of steps) {
        const entry = I(system.wallNow() / 1000, 'ACTIVE', [pick % 3])
        if (action === 'wait') await system.advance(1000 * pick)
        else store.ring = store.ring.with([[idOf(pick), action === 'remove' ? undefined : entry]])
        expect(described(reader.view())).toBe(described(new RingView(store.ring, system.wallNow())))
      }
      await reader.close()
    }),
    few,
  )
})

it('PartitionOwner counts consistently, settles its promises and leaves no timer, and PartitionRing follows it', async () => {
  await fc.assert(
    fc.property(
      fc.boolean(),
      history('wait', 'wait', 'wait', 'break', 'mend', 'own', 'stop'),
      async (removeOwnerOnLeave, steps) => {
        const system = new VirtualSystem()
        const store = new VirtualStore(system, partitionRingDesc)
        const partitions = new PartitionRing({ key: 'partitions', store, system, logger: false })
        const promises: Promise<void>[] = []
        for (const [index, { action, pick }] of steps.entries()) {
          const owners = partitions.owners()
          const owner = owners[pick % owners.length]
          if (action === 'own')
            promises.push(partitions.own({ instanceId: `${index}`, partition: 0, removeOwnerOnLeave }).joined)
          else if (action === 'break' || action === 'mend')
            store.failure = action === 'break' ? new Error('broken') : undefined
          else if (action === 'stop' && pick < 20) owner?.close()
          else if (action === 'stop' && owner) promises.push(owner.leave())
          await system.advance(action === 'wait' ? 100 * pick : 0)
          for (const { metrics } of owners) {
            expect(metrics.otherPartitionsFailures).toBeLessThanOrEqual(metrics.ownedPartitionFailures)
            expect(metrics.ownedPartitionFailures).toBeLessThanOrEqual(metrics.reconciles)
          }
          expect(system.armed).toBe(owners.filter(({ hasEnded }) => !hasEnded).length)
          expect(partitions.view().partitions).toEqual(new PartitionRingView(store.ring).partitions)
        }
        for (const owner of partitions.owners()) owner.close()
        const settled = Promise.allSettled(promises).then(() => 'settled')
        expect([await Promise.race([settled, settle()]), system.armed]).toEqual(['settled', 0])
      },
    ),
    { numRuns: runs(200) },
  )
})
