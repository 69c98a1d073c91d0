import { AsyncLocalStorage } from 'node:async_hooks'
import { EventEmitter } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { deferred } from '@hearsay/runtime/internal'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  type AcquireRequest,
  createLeases,
  etcdLeases,
  type HeldLease,
  LeaseError,
  type LeaseStore,
  type Leases,
  memoryLeases,
  postgresLeases,
  type RenewRequest,
  redisLeases,
} from '../src/index.ts'

const member = (name: string, store: LeaseStore, more = {}) =>
  createLeases({ store, holder: name, durationMs: 1000, ...more })
const pair = (store = memoryLeases()) => [member('m0', store), member('m1', store)] as const

describe('run', () => {
  it('runs work on one member at a time, with increasing fencing tokens', async () => {
    const store = memoryLeases()
    let running = 0
    const fences: number[] = []
    const work = async ({ fence, signal, isHeld }: HeldLease) => {
      expect([++running, signal.aborted, isHeld]).toEqual([1, false, true])
      await sleep(5)
      running--
      fences.push(fence)
      return fence
    }
    const results = await Promise.all(
      Array.from({ length: 10 }, (_, index) => member(`m${index}`, store)).map((leases) => leases.run('nightly', work)),
    )
    expect(fences).toEqual([...fences].sort((a, b) => a - b))
    expect(new Set(results)).toEqual(new Set(fences))
    expect(fences).toHaveLength(10)
  })

  it('releases the lease when the work throws', async () => {
    const [one, two] = pair()
    const error = new Error('no disk')
    await expect(one.run('nightly', () => Promise.reject(error))).rejects.toBe(error)
    expect(await two.run('nightly', () => 'done', { waitMs: 0 })).toBe('done')
  })

  it('does not wait longer than waitMs', async () => {
    const [one, two] = pair()
    await using held = await one.hold('nightly')
    expect(held.fence).toBe(1)
    for (const waitMs of [0, 50])
      await expect(two.run('nightly', () => 'never', { waitMs })).rejects.toMatchObject({
        code: 'HELD',
        message: expect.stringMatching(/^m0_\S+ holds the lease nightly$/),
      })
    const signal = AbortSignal.timeout(20)
    await expect(two.run('nightly', () => 'never', { signal })).rejects.toMatchObject({ code: 'ABORTED' })
  })

  it('waits for the lease of a holder that missed its renewal to expire, even with waitMs 0', async () => {
    const store = memoryLeases()
    // A store without notifications that reports the dead holder as overdue, which does not prove its death.
    const { watch: _, ...withoutWatch } = bound(store)
    const unsure: LeaseStore = {
      ...withoutWatch,
      acquire: async (request) => {
        const state = await store.acquire(request)
        return { ...state, isOverdue: state.holder === 'dead' }
      },
    }
    const { signal } = new AbortController()
    await store.acquire({ lease: 'nightly', holder: 'dead', durationMs: 300, signal })
    for (const waitMs of [0, 50]) {
      expect(await member('m0', unsure).run('nightly', () => 'done', { waitMs })).toBe('done')
      await store.acquire({ lease: 'nightly', holder: 'dead', durationMs: 300, signal })
    }
  })

  it('keeps the lease for as long as the work takes', async () => {
    const [one, two] = pair()
    const order: string[] = []
    const long = one.run('nightly', async () => {
      await sleep(2500)
      order.push('one')
    })
    await sleep(50)
    await Promise.all([long, two.run('nightly', () => order.push('two'))])
    expect(order).toEqual(['one', 'two'])
  })

  it('aborts the signal before another member can acquire a lost lease, and rejects', async () => {
    const store = memoryLeases()
    const unreliable: LeaseStore = { ...bound(store), renew: () => Promise.reject(new Error('cut off')) }
    const one = member('m0', unreliable, { logger: false })
    const two = member('m1', store)
    const order: string[] = []
    const first = one.run('nightly', async ({ signal }) => {
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
      order.push('aborted')
    })
    await sleep(50)
    const second = two.run('nightly', () => order.push('taken'))
    await expect(first).rejects.toMatchObject({ code: 'LOST' })
    await second
    expect(order).toEqual(['aborted', 'taken'])
  })
})

it('never runs the work without the lease, regardless of when the caller aborts', async () => {
  const store = memoryLeases()
  const read = () => store.read({ lease: 'nightly', signal: new AbortController().signal })
  // Vary the number of turns between the store's response and the abort, to cover before, during and after the
  // acquisition.
  for (let turns = 0; turns < 8; turns++) {
    const caller = new AbortController()
    const abortLater = async () => {
      for (let turn = 0; turn < turns; turn++) await undefined
      caller.abort()
    }
    const acquire = async (request: AcquireRequest) => {
      const state = await store.acquire(request)
      void abortLater()
      return state
    }
    const held: boolean[] = []
    await member('m0', { ...bound(store), acquire })
      .run('nightly', ({ isHeld }) => held.push(isHeld), { signal: caller.signal })
      .catch((error) => expect(error).toMatchObject({ code: 'ABORTED' }))
    expect(held, `${turns} turns`).not.toContain(false)
    await expect.poll(async () => (await read()).holder).toBe(undefined)
  }
})

describe('close', () => {
  it('releases a lease only after its work has finished', async () => {
    const [one, two] = pair()
    const order: string[] = []
    const work = one.run('nightly', async ({ signal }) => {
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
      await sleep(100)
      order.push('ended')
    })
    await sleep(20)
    const next = two.run('nightly', () => order.push('taken'))
    await one.close()
    await Promise.all([work, next])
    expect(order).toEqual(['ended', 'taken'])
    await expect(one.run('nightly', () => 'never')).rejects.toMatchObject({ code: 'CLOSED' })
  })

  it('ends pending waits, leaderships and watches', async () => {
    const [one, two] = pair()
    await one.hold('nightly')
    const waiting = two.run('nightly', () => 'never')
    const leader = two.leader('nightly')
    const changes = all(leader)
    const holders = all(two.watch('nightly'))
    await sleep(20)
    await two.close()
    await expect(waiting).rejects.toMatchObject({
      code: 'CLOSED',
      message: expect.stringContaining(': await the call before'),
    })
    expect(await changes).toEqual([])
    expect(await holders).toEqual([{ holder: expect.stringMatching(/^m0_/), fence: 1 }])
    await leader.close()
    await one.close()
  })
})

describe('a leader', () => {
  it('is replaced immediately when it resigns', async () => {
    // A lease that was not released would outlast the wait below.
    const store = memoryLeases()
    const [one, two] = [member('m0', store, { durationMs: 60_000 }), member('m1', store, { durationMs: 60_000 })]
    const first = one.leader('scheduler')
    const changes = first[Symbol.asyncIterator]()
    const { value } = await changes.next()
    expect(value).toMatchObject({ isLeader: true, fence: 1 })
    expect([first.isLeader, first.fence]).toEqual([true, 1])
    const second = two.leader('scheduler')
    const next = second[Symbol.asyncIterator]().next()
    await sleep(50)
    expect(second.isLeader).toBe(false)
    await first.close()
    expect(value.signal.aborted).toBe(true)
    const followed = await Promise.race([next, sleep(5000, undefined, { ref: false })])
    expect(followed?.value).toMatchObject({ isLeader: true, fence: 2 })
    expect([first.isLeader, first.fence]).toEqual([false, undefined])
    expect((await changes.next()).done).toBe(true)
    await second.close()
  })

  it('becomes the leader again after losing its lease', async () => {
    const store = memoryLeases()
    let isCut = false
    const unreliable = {
      ...bound(store),
      renew: (r: RenewRequest) => (isCut ? Promise.reject(new Error('cut')) : store.renew(r)),
    }
    const leader = member('m0', unreliable, { logger: false }).leader('scheduler')
    const changes: unknown[] = []
    for await (const { isLeader, fence } of leader) {
      changes.push([isLeader, fence])
      isCut = changes.length === 1
      if (changes.length === 3) break
    }
    expect(changes).toEqual([
      [true, 1],
      [false, undefined],
      [true, 2],
    ])
    await leader.close()
  })
})

describe('a Leadership object that is stored in a variable', () => {
  it.for(['before', 'during', 'after'])(
    'releases the lease with its loop, although it is read %s the loop',
    async (when) => {
      const [one, two] = pair()
      const leadership = one.leader('scheduler')
      if (when === 'before') await expect.poll(() => leadership.fence, { timeout: 30_000 }).toBe(1)
      for await (const _ of leadership) {
        if (when === 'during') expect(leadership.isLeader).toBe(true)
        break
      }
      expect([leadership.isLeader, leadership.fence]).toEqual([false, undefined])
      await two.run('scheduler', () => expect(leadership.isLeader).toBe(false))
      await sleep(100)
      expect(await two.run('scheduler', ({ fence }) => fence, { waitMs: 0 })).toBe(3)
    },
  )

  it('leads until its last loop ends, and joins the election again for a new loop', async () => {
    const leadership = pair()[0].leader('scheduler')
    const fences: unknown[] = []
    for await (const _ of leadership) {
      for await (const _ of leadership) break
      fences.push(leadership.fence)
      break
    }
    for await (const { fence } of leadership) {
      fences.push(fence)
      break
    }
    expect(fences).toEqual([1, 2])
  })

  it('keeps leading after its loop if it is declared with `await using`', async () => {
    const [one, two] = pair()
    await using leadership = one.leader('scheduler')
    for await (const { isLeader } of leadership) if (isLeader) break
    await expect(two.hold('scheduler', { waitMs: 100 })).rejects.toMatchObject({ code: 'HELD' })
  })
})

it.for(['abort', 'close'])('%s causes no unhandled rejection in lease calls that are not awaited', async (how) => {
  const unhandled = vi.fn()
  process.on('unhandledRejection', unhandled)
  onTestFinished(() => void process.off('unhandledRejection', unhandled))
  const [leases] = pair()
  const stop = new AbortController()
  const options = { signal: stop.signal }
  const work = vi.fn(({ signal }: Pick<HeldLease, 'signal'>) => sleep(600_000, undefined, { signal }))
  void leases.run('running', work, options)
  void leases.runOnce('job', work, { ...options, everyMs: 1000 })
  await expect.poll(() => work.mock.calls, { timeout: 30_000, interval: 5 }).toHaveLength(2)
  void leases.run('running', work, options)
  void leases.hold('running', options)
  if (how === 'abort') stop.abort(new Error('the client disconnected'))
  await leases.close()
  await sleep(20)
  expect(unhandled).not.toHaveBeenCalled()
})

describe('the AsyncLocalStorage context', () => {
  const tenant = new AsyncLocalStorage<string>()

  it('of a caller of close() does not leak into the abort listeners of other work', async () => {
    const [leases] = pair()
    const { signal } = await tenant.run('holder', () => leases.hold('job'))
    const seen: unknown[] = []
    signal.addEventListener('abort', () => seen.push(tenant.getStore()))
    await tenant.run('closer', () => leases.close())
    expect(seen).toEqual([undefined])
  })

  it("of a releasing holder does not leak into a waiter's callback or ring lookup", async () => {
    const store = memoryLeases()
    const seen = new Set<unknown>()
    const ring = { owner: () => void seen.add(tenant.getStore()) }
    const held = await member('m0', store).hold('job')
    const watch = vi.spyOn(store, 'watch')
    const waiting = tenant.run('waiter', () => member('m1', store, { ring }).run('job', () => tenant.getStore()))
    await expect.poll(() => watch.mock.calls, { timeout: 30_000 }).not.toEqual([])
    await tenant.run('holder', () => held.release())
    expect(await waiting).toBe('waiter')
    expect([...seen]).toEqual([undefined])
  })
})

describe('waiting for a lease that the same process holds', () => {
  const nothing = () => {}
  const deadlock = { code: 'DEADLOCK', message: expect.stringContaining('leases are not reentrant') }

  it.for<[string, (leases: Leases) => Promise<unknown>]>([
    ['run', (leases) => leases.run('job', nothing)],
    ['run with waitMs', (leases) => leases.run('job', nothing, { waitMs: 600_000 })],
    ['run under another lease', (leases) => leases.run('other', () => leases.run('job', nothing))],
    ['hold', (leases) => leases.hold('job')],
    ['runOnce', (leases) => leases.runOnce('job', nothing, { everyMs: 60_000 })],
    ['a loop over leader', (leases) => all(leases.leader('job'))],
  ])('is a deadlock for %s inside the work, through any instance', async ([, inner]) => {
    const [one, two] = pair()
    for (const leases of [one, two]) await expect(one.run('job', () => inner(leases))).rejects.toMatchObject(deadlock)
    expect(await one.run('job', () => 'free', { waitMs: 0 })).toBe('free')
  })

  it.for<[string, (leases: Leases, work: () => unknown) => Promise<unknown>]>([
    ['run', (leases, work) => leases.run('job', work)],
    ['hold', (leases, work) => leases.hold('job').then(work)],
    ['runOnce', (leases, work) => leases.runOnce('job', work, { everyMs: 60_000 })],
    ['leader', (leases, work) => leases.leader('job')[Symbol.asyncIterator]().next().then(work)],
  ])('queues a detached %s of a listener behind the work that emitted the event', async ([, inner]) => {
    await using leases = member('m0', memoryLeases())
    const [tenant, events] = [new AsyncLocalStorage<string>(), new EventEmitter()]
    const steps: unknown[] = []
    let queued: Promise<unknown> | undefined
    events.on('changed', () => {
      queued = leases.detach(() => inner(leases, () => steps.push(`queued for ${tenant.getStore()}`)))
    })
    await leases.run('job', async () => {
      tenant.run('acme', () => events.emit('changed'))
      await expect(leases.run('job', nothing)).rejects.toThrow('leases.detach(() => leases.run(name, work))')
      await sleep(50)
      steps.push('ended')
    })
    await queued
    expect(steps).toEqual(['ended', 'queued for acme'])
  })

  it('is a deadlock inside detached work that awaits its own lease', async () => {
    const [leases] = pair()
    const work = () => leases.run('job', nothing)
    const { queued } = await leases.run('job', () => ({ queued: leases.detach(() => leases.run('job', work)) }))
    await expect(queued).rejects.toMatchObject(deadlock)
  })

  it('detach rejects a call that has already been made, and shows the function to pass', () => {
    const [leases] = pair()
    expect(() => leases.detach(Promise.resolve() as never)).toThrow('leases.detach(() =>')
  })

  it('is a deadlock inside a scheduled job', async () => {
    const [leases] = pair()
    const job = () => leases.run('job', nothing)
    await expect(leases.runOnce('job', job, { everyMs: 60_000 })).rejects.toMatchObject(deadlock)
  })

  it.for([2, 3])('fails one call of a cycle of %i leases, and the others finish', async (size) => {
    const [leases] = pair()
    const allHeld = deferred()
    let held = 0
    const outcomes = Array.from({ length: size }, (_, index) =>
      leases
        .run(`lease-${index}`, async () => {
          if (++held === size) allHeld.resolve()
          await allHeld.promise
          return leases.run(`lease-${(index + 1) % size}`, () => 'done')
        })
        .catch(({ code }) => code),
    )
    expect((await Promise.all(outcomes)).sort()).toEqual(['DEADLOCK', ...Array(size - 1).fill('done')])
  })

  it('is no deadlock once the opposite wait has ended', async () => {
    const [leases] = pair()
    const [isHeld, hasGivenUp] = [deferred(), deferred()]
    const second = leases.run('b', async () => {
      isHeld.resolve()
      await hasGivenUp.promise
      return leases.run('a', () => 'done')
    })
    await isHeld.promise
    await leases.run('a', async () => {
      await expect(leases.run('b', nothing, { waitMs: 50 })).rejects.toMatchObject({ code: 'HELD' })
      hasGivenUp.resolve()
      await sleep(100)
    })
    expect(await second).toBe('done')
  })

  it('is no deadlock with waitMs 0, in another store, or after the work has ended', async () => {
    const [[leases], [elsewhere]] = [pair(), pair()]
    const ended = deferred()
    const { later } = await leases.run('job', async () => {
      await expect(leases.run('job', nothing, { waitMs: 0 })).rejects.toMatchObject({ code: 'HELD' })
      expect(await elsewhere.run('job', () => 'done')).toBe('done')
      return { later: ended.promise.then(() => leases.run('job', () => 'done')) }
    })
    await leases.run('job', () => sleep(50, ended.resolve()))
    expect(await later).toBe('done')
  })

  it('queues unrelated calls, and calls that one work starts side by side', async () => {
    const [leases] = pair()
    const part = () => leases.run('part', () => sleep(20, 'done'))
    const job = () => leases.run('job', () => Promise.all([part(), part()]))
    expect((await Promise.all([job(), job(), part()])).flat()).toEqual(Array(5).fill('done'))
  })
})

it('watch() reports no holder once the lease has expired, even if the store is unreachable', async () => {
  const store = memoryLeases()
  await store.acquire({ lease: 'job', holder: 'dead', durationMs: 500, signal: new AbortController().signal })
  await using leases = member('m0', { ...bound(store), read: () => new Promise(() => {}) })
  const holders = leases.watch('job')
  expect((await holders.next()).value).toEqual({ holder: 'dead', fence: 1 })
  expect((await holders.next()).value).toEqual({ holder: undefined, fence: 1 })
})

it('the memory store deletes a released lease, and its next fencing token is still greater', async () => {
  const store = memoryLeases()
  const leases = member('m0', store)
  const first = await leases.run('order:1', ({ fence }) => fence)
  expect(await store.read({ lease: 'order:1', signal: new AbortController().signal })).toMatchObject({ fence: 0 })
  expect(await leases.run('order:1', ({ fence }) => fence)).toBeGreaterThan(first)
})

describe('invalid use of leases', () => {
  it('is rejected with a one-sentence message', async () => {
    const store = memoryLeases()
    const leases = member('m0', store)
    for (const name of ['', 'x'.repeat(201), 7 as never])
      await expect(leases.run(name, () => 1)).rejects.toMatchObject({ code: 'NAME_INVALID' })
    expect(() => leases.leader('')).toThrow('the name of a lease must have 1 to 200 bytes, not 0')
    await expect(leases.run('a', () => 1, { waitMs: -1 })).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
    for (const options of [{}, { store, durationMs: 10 }, { store, ring: {} }, { store, duration: 1000 }])
      expect(() => createLeases(options as never)).toThrow(expect.objectContaining({ code: 'CONFIG_INVALID' }))
    expect(() => createLeases({ store: {} as never })).toThrow(/^leases: store must be a store with [^;]+$/)
    expect(() => createLeases({ store, durationMs: 10 })).toThrow('a whole number of milliseconds from 1000 to 3600000')
  })

  it('names the client that a store expects, without revealing a password', () => {
    const url = 'postgres://app:secret@127.0.0.1/app'
    const refusals = [
      [() => postgresLeases(url as never), 'postgresLeases: pool must be a `Pool` of `pg` or an `sql` of `postgres`'],
      [() => redisLeases(url as never), 'redisLeases: client must be a client of `ioredis` or `redis`'],
      [() => redisLeases(Promise.resolve() as never), 'redisLeases: client is a promise: await it first'],
      [
        () => etcdLeases(url as never),
        'etcdLeases: client must be an object with `endpoints`, or an `Etcd3` client from `etcd3`',
      ],
    ] as const
    for (const [make, message] of refusals) expect(make).toThrow(expect.objectContaining({ message }))
  })

  it.each([
    [{ wait: 0 }, 'wait: no such option; did you mean waitMs?'],
    [{ waitMs: '5' }, 'waitMs must be a number of at least 0, not "5"'],
    [{ signal: new AbortController() }, 'signal must be an AbortSignal, not an object'],
    [null, 'options must be an object, not null'],
  ])('does not acquire the lease with the options %j', async (options, message) => {
    const [one, two] = pair()
    const refusal = { code: 'CONFIG_INVALID', message }
    await expect(one.run('a', () => 1, options as never)).rejects.toMatchObject(refusal)
    await expect(one.hold('a', options as never)).rejects.toMatchObject(refusal)
    expect(await two.run('a', () => 'free', { waitMs: 0 })).toBe('free')
  })

  it('does not acquire the lease if the work is not a function', async () => {
    const refusal = { code: 'CONFIG_INVALID', message: 'the work under a lease must be a function, not undefined' }
    await expect(member('m0', memoryLeases()).run('a', undefined as never)).rejects.toMatchObject(refusal)
  })

  it('logs a warning if work keeps running after its lease was lost', async () => {
    const warnings: unknown[] = []
    const logger = { warn: (_message: string, fields?: object) => void warnings.push(fields) }
    const store = { ...bound(memoryLeases()), renew: () => Promise.reject(new Error('cut off')) }
    const leases = member('m0', store, { logger })
    await expect(leases.run('nightly', () => sleep(1200))).rejects.toMatchObject({ code: 'LOST' })
    expect(warnings).toContainEqual({ lease: 'nightly', fence: 1, code: 'HEARSAY_LEASE_OVERRUN' })
    expect(warnings).toContainEqual(expect.objectContaining({ code: 'HEARSAY_LEASE_STORE_FAILED' }))
  })

  it('fails immediately if the store is unusable, and waits if it is unreachable', async () => {
    const unusable = new LeaseError('STORE_UNUSABLE', 'the table leases has no column fence')
    const store = memoryLeases()
    const refusing = { ...bound(store), acquire: () => Promise.reject(unusable) }
    await expect(member('m0', refusing).run('a', () => 1)).rejects.toBe(unusable)
    const away = { ...bound(store), acquire: () => Promise.reject(new Error('ECONNREFUSED')) }
    const options = { waitMs: 50 }
    await expect(member('m0', away, { logger: false }).run('a', () => 1, options)).rejects.toMatchObject({
      code: 'STORE_UNREACHABLE',
      message: 'the memory of this process did not respond to a request for the lease a: Error: ECONNREFUSED',
    })
  })
})

const bound = (store: LeaseStore): LeaseStore => ({
  name: store.name,
  acquire: (request) => store.acquire(request),
  renew: (request) => store.renew(request),
  release: (request) => store.release(request),
  read: (request) => store.read(request),
  watch: (...args) => store.watch!(...args),
})

async function all<Item>(items: AsyncIterable<Item>) {
  const read: Item[] = []
  for await (const item of items) read.push(item)
  return read
}

it.each(['run', 'runOnce'] as const)(
  'lets the work of %s await close(), and keeps its lease until it ends',
  async (method) => {
    const store = memoryLeases()
    const leases = createLeases({ store })
    await using rival = createLeases({ store })
    const work = async () => {
      await Promise.resolve()
      await leases.close()
      await expect(rival.hold('job', { waitMs: 0 })).rejects.toMatchObject({ code: 'HELD' })
    }
    await (method === 'run' ? leases.run('job', work) : leases.runOnce('job', work, { everyMs: 60_000 }))
    await rival.hold('job', { waitMs: 1000 })
  },
)

it('lets two jobs await close() at the same time', async () => {
  const leases = createLeases({ store: memoryLeases() })
  const started = [deferred(), deferred()]
  const jobs = started.map((own, index) =>
    leases.run(`job-${index}`, async () => {
      own.resolve()
      await Promise.all(started.map(({ promise }) => promise))
      await leases.close()
      return index
    }),
  )
  expect(await Promise.all(jobs)).toEqual([0, 1])
})
