/** A store for express-session. It takes the base class from its caller, so that the library is no dependency. */
import { assertOptions, type Checks, droppable, must, nodeClock } from '@hearsay/runtime/internal'
import type { ReplicatedMap } from '../api/map.ts'
import { MapError } from '../errors.ts'
import { UnrestrictedKeys } from './unrestricted-keys.ts'

const DEFAULT_TTL_MS = 86_400_000

/** Options of {@link sessionStore}. */
export interface SessionStoreOptions {
  /** How long a session whose cookie has no expiry lasts after its latest request. Default 86400000, which is a day. */
  readonly ttlMs?: number | undefined
}

type Callback<Result> = (error: unknown, result?: Result) => void

interface Method<Args extends unknown[], Result> {
  (...args: Args): Promise<Result>
  (...args: [...Args, callback: Callback<Result> | undefined]): void
}

/** The methods of a {@link sessionStore}. Each takes a callback, or else returns a promise. */
export interface SessionStore<Session> {
  get: Method<[id: string], Session | null>
  /** Stores the session as JSON, even if it was destroyed meanwhile. If its cookie has expired, destroys it. */
  set: Method<[id: string, session: Session], void>
  /** Changes only the deadline, so it never undoes a logout or a change. */
  touch: Method<[id: string, session: Session], void>
  destroy: Method<[id: string], void>
  /** Reads every session, as do `ids` and `length`. */
  all: Method<[], (Session & { id: string })[]>
  ids: Method<[], string[]>
  length: Method<[], number>
  clear: Method<[], void>
}

/** The `SessionData` of express-session, with the fields that the application has declared. */
type SessionOf<Store> = Store extends { set(id: string, session: infer Session): unknown } ? Session : never

interface Expiring {
  readonly cookie?: { readonly expires?: Date | string | null | undefined }
}

const checks: Checks<SessionStoreOptions> = {
  ttlMs: must('a positive number of milliseconds', (value) => typeof value === 'number' && value > 0),
}

const invalid = (message: string): MapError => new MapError('CONFIG_INVALID', `sessionStore: ${message}`)

/**
 * Returns a `store` for express-session, whose default export is the first argument. The map must hold nothing else.
 * Throws {@link MapError} CONFIG_INVALID.
 */
export function sessionStore<Store extends object>(
  session: { readonly Store: abstract new () => Store },
  map: ReplicatedMap,
  options?: SessionStoreOptions,
): SessionStore<SessionOf<Store>> & Store
export function sessionStore(
  session: { readonly Store: abstract new () => object },
  map: ReplicatedMap,
  options: SessionStoreOptions = {},
): object {
  if (typeof session?.Store !== 'function')
    throw invalid("the first argument must be the library, as from import session from 'express-session'")
  assertOptions(options, checks, invalid)
  class MapSessionStore extends session.Store {}
  const sessions = new UnrestrictedKeys(map, 'sessionStore')
  return Object.assign(new MapSessionStore(), methodsOf(sessions, options.ttlMs ?? DEFAULT_TTL_MS))
}

function methodsOf(sessions: UnrestrictedKeys, defaultTtlMs: number): Record<keyof SessionStore<unknown>, unknown> {
  async function get(id: string): Promise<unknown> {
    const json = await sessions.get(id)
    return json === undefined ? null : JSON.parse(json as string)
  }

  /** The library has computed the cookie's expiry from this process's clock, so the difference is free of its error. */
  function writeUnlessExpired(id: string, session: Expiring, write: (ttlMs: number) => Promise<void>): Promise<void> {
    const expires = session?.cookie?.expires
    const ttlMs = expires ? new Date(expires).getTime() - nodeClock.wallNow() : defaultTtlMs
    return ttlMs > 0 ? write(ttlMs) : sessions.delete(id)
  }

  const set = (id: string, session: Expiring): Promise<void> =>
    writeUnlessExpired(id, session, (ttlMs) => sessions.set(id, JSON.stringify(session), ttlMs))
  const touch = (id: string, session: Expiring): Promise<void> =>
    writeUnlessExpired(id, session, (ttlMs) => sessions.expire(id, ttlMs))
  const all = (): Promise<unknown[]> =>
    Array.fromAsync(sessions.entries(), ([id, json]) => ({ ...JSON.parse(json as string), id }))

  async function length(): Promise<number> {
    let count = 0
    for await (const _ of sessions.entries()) count++
    return count
  }

  return {
    get: (id: unknown, callback?: Callback<unknown>) => run(() => get(String(id)), callback),
    set: (id: unknown, session: Expiring, callback?: Callback<void>) => run(() => set(String(id), session), callback),
    touch: (id: unknown, session: Expiring, callback?: Callback<void>) =>
      run(() => touch(String(id), session), callback),
    destroy: (id: unknown, callback?: Callback<void>) => run(() => sessions.delete(String(id)), callback),
    all: (callback?: Callback<unknown[]>) => run(all, callback),
    ids: (callback?: Callback<string[]>) => run(() => Array.fromAsync(sessions.entries(), ([id]) => id), callback),
    length: (callback?: Callback<number>) => run(length, callback),
    clear: (callback?: Callback<void>) => run(() => sessions.clear(), callback),
  }
}

/** `req.session.destroy()` without a callback discards the promise, so its rejection must not end the process. */
function run<Result>(call: () => Promise<Result>, callback: Callback<Result> | undefined): Promise<unknown> {
  const promise = Promise.try(call)
  return callback ? promise.then((result) => callback(null, result), callback) : droppable(promise)
}
