// Goal: nothing that a callback does, and no abort or close, ends the process, and no callback gets an unrelated
// caller's context. Method: a table of all callbacks against all kinds of failure, and a table of all calls against an
// interruption after each step.
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { setImmediate } from 'node:timers/promises'
import { inspect } from 'node:util'
import { advance } from '@hearsay/test-kit/simulation/time.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { type Calls, socketCalls, virtualCalls } from './call-table.ts'
import { callbackRows } from './callback-table.ts'
import { Stage, tenant } from './stage.ts'

/** Uncaught errors that would have terminated the process. */
let fatal: string[] = []
let current = ''
const titles = new WeakMap<Promise<unknown>, string>()

beforeEach(() => {
  fatal = []
  const record = (error: unknown, source: unknown): void => {
    const title = titles.get(Object(source))
    fatal.push(title ? `${title}: ${printed(error).split('\n')[0]}` : `${current}: ${printed(error)}`)
  }
  // Replaces Vitest's listeners, which cannot print every thrown value and do not identify the failing row.
  const emitter: NodeJS.EventEmitter = process
  for (const event of ['unhandledRejection', 'uncaughtException']) {
    const others = emitter.listeners(event) as (() => void)[]
    emitter.removeAllListeners(event).on(event, record)
    onTestFinished(() => {
      emitter.off(event, record)
      for (const listener of others) emitter.on(event, listener)
    })
  }
  const warnings = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => warnings.mockRestore())
})

function printed(error: unknown): string {
  try {
    return inspect(error).slice(0, 600)
  } catch {
    return 'an unreadable value'
  }
}

async function fatalErrors(): Promise<string[]> {
  await setImmediate()
  return [...new Set(fatal)]
}

const raise = (value: unknown): never => {
  throw value
}

function revokedProxy(): object {
  const { proxy, revoke } = Proxy.revocable({}, {})
  revoke()
  return proxy
}

const unreadable = (...names: string[]): Error =>
  names.reduce(
    (error, name) => Object.defineProperty(error, name, { get: () => raise(new Error(`the ${name} getter`)) }),
    new Error(),
  )

const values: Readonly<Record<string, () => unknown>> = {
  'an error': () => new Error('the database is down'),
  'a frozen error': () => Object.freeze(new Error('frozen')),
  undefined: () => undefined,
  null: () => null,
  'a symbol': () => Symbol('thrown'),
  'a bigint': () => 1n,
  'an object without a prototype': () => Object.create(null),
  'a revoked proxy': revokedProxy,
  'an error with an unreadable message': () => unreadable('stack', 'message'),
  'an error with an unreadable code': () => unreadable('stack', 'code', 'name', 'cause'),
}

const eachValue = (verb: string, act: (value: unknown) => unknown) =>
  Object.entries(values).map(([name, make]) => [`${verb} ${name}`, () => act(make())] as const)

const thenable = (then: PropertyDescriptor): unknown => Object.defineProperty({}, 'then', then)
const throwing = eachValue('throws', raise)
const rejecting = [
  ...eachValue('rejects with', (value) => Promise.reject(value)),
  ['returns a revoked proxy', revokedProxy],
  ['returns an object whose then getter throws', () => thenable({ get: () => raise(new Error('getter')) })],
  ['returns a thenable that throws', () => thenable({ value: () => raise(new Error('then')) })],
  [
    'returns a promise of another library that rejects',
    () => {
      const inner = Promise.reject(new Error('foreign'))
      return thenable({ value: inner.then.bind(inner) })
    },
  ],
] as const

describe('a callback that fails', () => {
  it.for(callbackRows.map((row) => [row.title, row] as const))(
    'does not end the process, and runs in the documented context: %s',
    async ([, row]) => {
      const stage = await tenant.run('the creator', Stage.start)
      const { a, b } = stage
      const contexts = new Set<string | undefined>()
      const neverCalled: string[] = []
      const failures = [...throwing, ...(row.isSynchronous ? [] : rejecting)].filter(
        ([failure]) => !row.isExpensive || failure.includes('revoked'),
      )
      for (const [index, [failure, act]] of failures.entries()) {
        current = failure
        let count = 0
        const bad = (): never => {
          // A listener of an earlier run may still be registered.
          if (current !== failure) return undefined as never
          count++
          contexts.add(tenant.getStore())
          return act() as never
        }
        const scene = { stage, a, b, name: `name-${index}`, bad }
        await stage.finish(Promise.allSettled([tenant.run('the caller', async () => row.run(scene))]))
        await advance(stage.world, 20)
        await stage.finish(stage.closeOwned())
        await setImmediate()
        if (count === 0) neverCalled.push(failure)
      }
      current = 'afterwards'
      b.handle('echo', (body) => body)
      expect(await stage.finish(a.request('b', 'echo', 'still working'))).toBe('still working')
      await stage.finish(stage.close())
      expect(await fatalErrors()).toEqual([])
      expect(neverCalled).toEqual([])
      if (row.context !== 'any') expect([...contexts]).toEqual([row.context === 'caller' ? 'the caller' : undefined])
    },
  )
})

/** Attaches no handler to the promises, because that would hide an unhandled rejection. */
function startAll(calls: Calls): Promise<unknown>[] {
  return Object.entries(calls).map(([title, call]) => {
    const promise = call()
    titles.set(promise, title)
    return promise
  })
}

const pendingOf = (promises: readonly Promise<unknown>[]): unknown[] =>
  promises.filter((promise) => printed(promise).includes('<pending>')).map((promise) => titles.get(promise))

async function microtasks(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn++) await undefined
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index)

/**
 * Interruption points: before the calls, after each of their first awaits, and in each millisecond of waiting for
 * timers or the network.
 */
const moments: readonly { readonly ms?: number; readonly turns: number }[] = [
  { turns: -1 },
  ...[0, 1, 2, 5, ...nightlyOnly(3, 4, 6, 7, 8, 9)].map((turns) => ({ turns })),
  ...[0, 1, 4, 10, ...nightlyOnly(2, 3, 5, 6, 7, 8, 9, 11)].map((ms) => ({ ms, turns: 0 })),
]

const interruptions: Readonly<Record<string, (stage: Stage, controller: AbortController) => unknown>> = {
  // An application can abort with any reason, and this one fails every attempt to read it.
  'an abort': (_, controller) => controller.abort(revokedProxy()),
  'close()': (stage) => stage.close(),
  'leave()': ({ a }) => a.leave(),
}

describe('calls that nobody awaits', () => {
  it.for(Object.entries(interruptions))(
    'settle without an unhandled rejection after %s at any moment',
    async ([, interrupt]) => {
      for (const { ms, turns } of moments) {
        current = `${ms ?? 0} ms and ${turns} turns`
        const stage = await Stage.start()
        const controller = new AbortController()
        const calls = await stage.finish(virtualCalls(stage, controller.signal))
        const run = async (): Promise<Promise<unknown>[]> => {
          if (turns < 0) await interrupt(stage, controller)
          const promises = startAll(calls)
          if (ms !== undefined) await stage.sleep(ms)
          await microtasks(turns)
          if (turns >= 0) await interrupt(stage, controller)
          return promises
        }
        const promises = await stage.finish(run())
        await advance(stage.world, 100)
        await stage.finish(stage.close())
        controller.abort()
        await advance(stage.world, 100)
        expect(pendingOf(promises), current).toEqual([])
      }
      expect(await fatalErrors()).toEqual([])
    },
  )

  it.for(['an abort', 'close()'])(
    'to etcd, Consul or a seed settle without an unhandled rejection after %s',
    async (interruption) => {
      const server = createServer((socket) => socket.on('error', () => {}).resume())
      await once(server.listen(0, '127.0.0.1'), 'listening')
      onTestFinished(() => void server.close())
      const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
      const waits = [
        undefined,
        ...upTo(8).map((turns) => () => microtasks(turns)),
        setImmediate,
        () => once(server, 'connection'),
      ]
      for (const wait of waits) {
        const controller = new AbortController()
        const { calls, close } = socketCalls(address, controller.signal)
        const [first, second] =
          interruption === 'close()' ? [close, () => controller.abort()] : [() => controller.abort(), close]
        if (!wait) first()
        const promises = startAll(calls)
        await wait?.()
        first()
        await setImmediate()
        second()
        await expect.poll(() => pendingOf(promises), { interval: 5 }).toEqual([])
      }
      expect(await fatalErrors()).toEqual([])
    },
  )
})
