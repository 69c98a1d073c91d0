/** One key on its holder. It runs the key's calls, saves and handover one at a time. */
import { encodeData, type SizeLimit } from '@hearsay/encoding/plain-data'
import { detached, Fifo, inCurrentContext, isThenable, messageOf } from '@hearsay/runtime/internal'
import { type CallSource, Frame, frames, prefixOf } from '../calls/call-chain.ts'
import type { Copy, Undo } from '../copies/copy.ts'
import { isOutline } from '../copies/snapshots.ts'
import { holderError, isUnwritten } from '../errors.ts'
import { type CallReply, MAX_RESULT_BYTES, type Refusal } from '../protocol.ts'
import { isReadyMade, RowVersionGuard } from '../row-versions.ts'
import { KeyStore, RefusedError, type StoreHost } from '../storage/key-store.ts'
import { inTime, TimeoutError } from '../time-limit.ts'

export interface EntryHost extends StoreHost {
  readonly counters: { calls: number }
  /** The methods that `reads` lists. */
  readonly reading: ReadonlySet<unknown>
  readonly isDraining: boolean
  /** Number of keys that are being saved. */
  savingCount: number
  /** Number of unsettled calls that callbacks have made. */
  nestedCallCount: number
}

export interface EntryShard {
  /** Whether methods may start. */
  readonly isServing: boolean
  /** Called when an entry has neither state nor pending work. */
  remove(entry: Entry): void
  /** Called when an entry's `usedAtMs` has advanced. */
  used(entry: Entry): void
}

export interface Invocation {
  /** `undefined` for a request to unload or delete the key. */
  readonly method: ((state: object, ...args: unknown[]) => unknown) | undefined
  readonly isDelete: boolean
  readonly args: readonly unknown[]
  /** The invocations that are known to await this one. `undefined` unless a callback has made the call. */
  chain: readonly string[] | undefined
  /** The request context, whose signal aborts when the caller stops waiting. */
  readonly context: { readonly signal: AbortSignal }
  /** Called synchronously if the call is refused while queued. */
  refused(): void
  /** Rejects the call. Set while it is queued. */
  cancel?: ((error: Error) => void) | undefined
}

interface Waiting {
  readonly invocation: Invocation
  /** The position of the call among all that have waited for this key. */
  readonly number: number
  /** Starts the call in the async context of its request. */
  readonly start: () => void
  readonly resolve: (reply: CallReply) => void
  readonly reject: (error: unknown) => void
}

/** Calls that have run, and whose replies wait for one save. */
interface Batch {
  readonly replies: { send(): void; reject(error: Error): void }[]
  /** Whether the copy must be checked against the database before replying, if the calls leave nothing to save. */
  needsCheck: boolean
  closesAtMs: number
}

/** Time after which no further method joins a batch, so that slow methods do not delay the earlier replies. */
const BATCH_MS = 20

/** Time between attempts to save a copy that was handed over with unsaved changes. */
const INHERITED_RETRY_MS = 1000

const DISCARDED = 'a method has called discard(), or could not be undone'

const stuckError = (): Error => holderError('KEY_BUSY', 'a method of the key has timed out and is still running')
const notSaved = (cause: unknown): Error => holderError('NOT_SAVED', `the call had no effect: ${messageOf(cause)}`)

const resultLimit: SizeLimit = {
  maxBytes: MAX_RESULT_BYTES,
  tooLarge: () => new RangeError(`the result is too large: the limit is ${MAX_RESULT_BYTES} bytes (MAX_RESULT_BYTES)`),
}

/**
 * Encodes a result at once, because it may reference the state, which the next method could modify. A result that
 * cannot be sent throws here, while its method can still be undone.
 */
function replyOf(result: unknown): CallReply {
  if (result === undefined) return []
  const isShortText = typeof result === 'string' && 3 * result.length < MAX_RESULT_BYTES
  if (isShortText || result === null || typeof result === 'number' || typeof result === 'boolean') return [result]
  const bytes = encodeData(result, 'result', (message) => new TypeError(message), resultLimit)
  if (bytes.length > MAX_RESULT_BYTES) throw resultLimit.tooLarge()
  return bytes // mutant: copy-result
}

export class Entry implements CallSource {
  readonly key: string
  readonly store: KeyStore
  readonly #shard: EntryShard
  readonly #host: EntryHost
  #waiting: Fifo<Waiting> | undefined
  /** Operations that run before any queued call. */
  #tasks: (() => Promise<void> | void)[] | undefined
  #batch: Batch | undefined
  #callCount = 0
  /** The number of the last call that arrived before the latest load began, and so cannot get an outdated copy. */
  #loadedFor = 0
  #isRunning = false
  #frame: Frame | undefined
  /** Number of handovers that have announced a copy of the key but not yet delivered it. */
  #awaitedCopies = 0
  /** The pending handover. It runs once the key is idle, and no call runs afterwards. */
  #depart: (() => Promise<void> | void) | undefined
  /** Whether a timed-out method still holds the live object, because taking a snapshot failed. */
  #isStuck = false
  /** Whether the key was offered to another host while a method was running. */
  isOffered = false
  /** Whether a handover has ended without the copy that it had announced. */
  isUndelivered = false
  /** The unsettled calls that this key has made to itself and to others. */
  madeCalls: { toSelf: number; toOthers: number } | undefined
  usedAtMs: number

  constructor(key: string, shard: EntryShard, host: EntryHost) {
    this.key = key
    this.store = new KeyStore(this, host)
    this.#shard = shard
    this.#host = host
    this.usedAtMs = host.settings.system.now()
  }

  get name(): string {
    return this.#host.settings.name
  }

  get isDraining(): boolean {
    return this.#host.isDraining
  }

  /** Whether the entry is running an operation or waiting for a copy. */
  get isBusy(): boolean {
    return this.#isRunning || this.#awaitedCopies > 0
  }

  /** Whether the entry has a copy or is about to get one. */
  get isLive(): boolean {
    return this.store.copy !== undefined || this.isBusy
  }

  get waitingCount(): number {
    return this.#waiting?.length ?? 0
  }

  /** Whether a method in a call's chain is running on this key, here or on the previous holder. */
  waitsFor(chain: readonly string[]): boolean {
    const prefix = prefixOf(this)
    if (this.#awaitedCopies > 0 && chain.some((link) => link.startsWith(prefix))) return true
    return this.#frame !== undefined && chain.includes(this.#frame.link)
  }

  /** Records who waits for this key. In a deadlock with a `save`, the call that the save has made then fails. */
  blocks(chain: readonly string[]): void {
    if (this.#frame) this.#frame.blocked = chain
  }

  trackCall(isToSelf: boolean): () => void {
    const add = (count: number): void => {
      this.madeCalls ??= { toSelf: 0, toOthers: 0 }
      this.madeCalls[isToSelf ? 'toSelf' : 'toOthers'] += count
      this.#host.nestedCallCount += count
    }
    add(1)
    return () => add(-1)
  }

  call(invocation: Invocation): CallReply | Promise<CallReply> {
    if (this.#isStuck) throw stuckError()
    const state = this.store.copy?.state
    const isIdle = !this.isBusy && this.waitingCount === 0 && this.#shard.isServing // mutant: await-method
    if (state && isIdle && invocation.method && !this.#host.settings.save) return this.#callNow(state, invocation)
    return new Promise((resolve, reject) => {
      const run = (): void => void this.#exclusively(() => this.#callLater(call).catch(reject))
      const call: Waiting = {
        invocation,
        number: ++this.#callCount,
        start: isIdle ? run : inCurrentContext(run),
        resolve,
        reject,
      }
      invocation.cancel = (error) => {
        invocation.cancel = undefined
        reject(error)
      }
      this.#waiting ??= new Fifo()
      this.#waiting.push(call)
      this.advance()
    })
  }

  refuseWaiting(refusal: Refusal): void {
    for (let call = this.#waiting?.shift(); call; call = this.#waiting!.shift()) {
      call.invocation.refused()
      call.resolve(refusal)
    }
    this.advance()
  }

  expectCopy(): void {
    this.#awaitedCopies++
  }

  /**
   * Ends the wait started by {@link expectCopy}. `copy` is `undefined` if no state was delivered. `epoch` is that of
   * the partition watch when the wait began.
   */
  receiveCopy(copy: Copy | undefined, epoch: number): void {
    this.#awaitedCopies--
    if (copy === undefined) return this.advance()
    this.#enqueue(() => (this.store.copy ? this.store.merge(copy, epoch) : this.store.install(copy, epoch)))
    if (copy.isInherited) this.#keepSavingInherited()
  }

  #keepSavingInherited(): void {
    this.#enqueue(async () => {
      await this.#saveInherited().catch(() => {})
      if (this.store.copy?.isInherited)
        this.#host.settings.system.arm(INHERITED_RETRY_MS, () => this.#keepSavingInherited(), false)
    })
  }

  async #saveInherited(): Promise<void> {
    if (!this.store.copy?.isInherited) return
    this.#host.savingCount++
    try {
      await this.store.saveInherited()
    } catch (error) {
      this.#host.reports.callback('save', this.key, error)
      this.#rejectWaiting(notSaved(error))
      throw notSaved(error)
    } finally {
      this.#host.savingCount--
    }
  }

  /** Runs `depart` once the key is idle. */
  handOver(depart: () => Promise<void> | void): void {
    this.#depart = depart
    this.advance()
  }

  async callBack<T>(callback: () => T | PromiseLike<T>, edited?: Copy): Promise<T> {
    const outer = this.#frame
    const frame = new Frame(this, outer?.invocation)
    edited?.willChange()
    if (edited) this.#guardRowVersion(frame, edited)
    this.#frame = frame
    try {
      return await inTime(frames.run(frame, callback), this.#host.settings)
    } finally {
      frame.isFinished = true
      frame.rowVersion?.restore()
      this.#frame = outer
    }
  }

  #guardRowVersion(frame: Frame, copy: Copy): void {
    const { save, version } = this.#host.settings
    if (save) frame.rowVersion = new RowVersionGuard(this.key, copy.restore(), version!)
  }

  /** Starts the next operation: the save of a batch, a task, the handover, or a queued call. */
  advance(): void {
    while (!this.#isRunning) {
      const canCall = this.#awaitedCopies === 0 && !this.#depart && this.#shard.isServing
      const isCallNext = canCall && this.waitingCount > 0 && !this.#tasks?.length
      if (this.#batch && !(isCallNext && this.#joinsBatch(this.#batch))) this.#run(() => this.#commit())
      else if (this.#tasks?.length) this.#run(this.#tasks.shift()!)
      else if (this.#awaitedCopies > 0) return
      else if (this.#depart) {
        const depart = this.#depart
        this.#depart = undefined
        this.#run(depart)
      } else if (this.waitingCount === 0) return void (this.store.copy || this.#shard.remove(this))
      else if (!this.#shard.isServing) return
      else this.#start(this.#waiting!.shift()!)
    }
  }

  #joinsBatch({ closesAtMs }: Batch): boolean {
    const { invocation, number } = this.#waiting!.first!
    const { partitions, reading } = this.#host
    // A read that may see a stale copy waits for the next load. Checking the copy after the read could only reject the
    // call.
    const needsLoad = number > this.#loadedFor && reading.has(invocation.method) && partitions.mayLackHost
    return this.usedAtMs < closesAtMs && invocation.method !== undefined && !needsLoad
  }

  #enqueue(task: () => Promise<void> | void): void {
    this.#tasks ??= []
    this.#tasks.push(task)
    this.advance()
  }

  /** Runs an operation that belongs to no caller. */
  #run(task: () => Promise<void> | void): void {
    this.#isRunning = true
    const pending = detached(task)
    if (pending) return void pending.finally(() => this.#release())
    this.#isRunning = false
  }

  #start({ invocation, start, reject }: Waiting): void {
    const { cancel, context } = invocation
    invocation.cancel = undefined
    if (context.signal.aborted) reject(context.signal.reason)
    else if (cancel) start()
  }

  /** Fast path for an idle, loaded key. It needs no promise if the method is synchronous. */
  #callNow(state: object, invocation: Invocation): CallReply | Promise<CallReply> {
    const frame = new Frame(this, invocation)
    const undo = this.#begin(frame, !this.#host.reading.has(invocation.method))
    let reply: CallReply | Promise<CallReply> | undefined
    this.#isRunning = true
    try {
      reply = this.#invoke(frame, state, invocation, undo)
      if (!(reply instanceof Promise)) return reply
      const pending = reply
      return this.#exclusively(() => pending.finally(() => this.#end(frame)))
    } finally {
      if (!(reply instanceof Promise)) {
        this.#end(frame)
        this.#release()
      }
    }
  }

  async #callLater({ invocation, number, resolve, reject }: Waiting): Promise<void> {
    const { method, chain } = invocation
    const durable = this.#host.settings.save !== undefined
    const isWrite = !this.#host.reading.has(method)
    const frame = new Frame(this, invocation)
    this.#frame = frame
    if (this.store.copy?.isInherited) await this.#saveInherited()
    if (method === undefined) {
      this.store.copy = undefined
      if (invocation.isDelete) await this.#deleteRow()
      return resolve([])
    }
    if (durable && !this.#batch) this.store.dropIfDoubtful(isWrite)
    const loadedFor = this.store.copy ? this.#loadedFor : this.#callCount
    const state = await this.#open()
    this.#loadedFor = loadedFor
    const copy = this.store.copy!
    const undo = this.#begin(frame, isWrite)
    let send: () => void
    try {
      const reply = await this.#invoke(frame, state, invocation, undo)
      if (durable && frame.isDiscarding && this.store.copy?.isDirty()) throw notSaved(DISCARDED)
      send = () => resolve(reply)
    } catch (error) {
      send = () => reject(error)
    }
    this.#end(frame)
    if (!durable || frame.isDiscarding) return send() // mutant: await-commit
    this.#batch ??= { replies: [], needsCheck: false, closesAtMs: this.usedAtMs + BATCH_MS }
    this.#batch.needsCheck ||= number > loadedFor && (isWrite || this.#host.partitions.mayLackHost)
    this.#batch.replies.push({ send, reject })
    // Closes the batch after a nested call. The next method could deadlock by calling the key that awaits this reply.
    // A state without a snapshot is undone by dropping it, which must not cost the calls before.
    if (chain || copy.isOpaque) this.#batch.closesAtMs = Number.NEGATIVE_INFINITY
  }

  async #deleteRow(): Promise<void> {
    try {
      await this.store.deleteRow()
    } catch (error) {
      this.#host.reports.callback('delete', this.key, error)
      throw holderError('OUTCOME_UNKNOWN', `delete failed: ${messageOf(error)}`)
    }
  }

  /** Returns the state for a method. The calls of one batch must all run on the same copy. */
  async #open(): Promise<object> {
    const { store } = this
    try {
      if (this.#batch === undefined) await store.open()
    } catch (error) {
      throw this.#loadFailed('load', error)
    }
    try {
      if (this.#batch || !store.lacksVersion()) return store.copy!.restore()
    } catch (error) {
      throw this.#loadFailed('restore', error)
    }
    store.copy = undefined
    return this.#open()
  }

  #loadFailed(callback: string, error: unknown): Error {
    this.#host.reports.callback(callback, this.key, error)
    const failure = holderError('LOAD_FAILED', `${callback} failed: ${messageOf(error)}`)
    // Queued calls fail too, because each would otherwise wait for its own load attempt.
    this.#rejectWaiting(failure)
    return failure
  }

  #begin(frame: Frame, isWrite: boolean): Undo | undefined {
    const copy = this.store.copy!
    const undo = isWrite || this.#host.settings.save ? copy.undoPoint(this.#batch === undefined) : undefined
    if (undo === undefined) copy.willChange()
    this.#host.counters.calls++
    this.#frame = frame
    this.#guardRowVersion(frame, copy)
    copy.callCount++
    copy.wasWritten ||= isWrite
    return undo
  }

  #end(frame: Frame): void {
    const { system } = this.#host.settings
    frame.isFinished = true
    frame.rowVersion?.restore()
    this.usedAtMs = system.now()
    this.#shard.used(this)
    if (!frame.isDiscarding) return
    const cause = new Error(DISCARDED)
    for (const { reject } of this.#batch?.replies ?? []) reject(notSaved(cause))
    this.store.copy = this.#batch = undefined
  }

  /** Runs a method. If it throws, times out or returns what cannot be sent, its changes are undone. */
  #invoke(frame: Frame, state: object, { method, args }: Invocation, undo?: Undo): CallReply | Promise<CallReply> {
    const { save, snapshot } = this.#host.settings
    const succeeded = (result: unknown): CallReply => {
      frame.rowVersion?.restore()
      this.#assertMovable()
      const reply = replyOf(result)
      // A `save` or `snapshot` of the application may convert any value.
      if (undo && (save ? isReadyMade(save) : !snapshot)) this.store.copy?.assertEncodable()
      return reply
    }
    const revert = (): void => {
      const isUndone = undo?.() // mutant: undo-method
      frame.rowVersion?.restore()
      if (!isUndone && save) frame.isDiscarding = true
    }
    const failedLater = (error: unknown): never => {
      revert()
      // Work that the method has started may still hold the object, so later methods get a clone.
      const isShared = !frame.isDiscarding && this.store.copy?.detach() === false
      if (!(error instanceof TimeoutError)) throw error
      this.#host.reports.callback('a method', this.key, error)
      if (isShared) this.#blockUntil(error.finished.then(revert))
      throw holderError('OUTCOME_UNKNOWN', error.message)
    }
    try {
      if (undo && !save && !snapshot) this.store.copy?.assertWritable()
      const result = frames.run(frame, method!, state, ...args)
      return isThenable(result)
        ? inTime(result, this.#host.settings).then(succeeded).catch(failedLater)
        : succeeded(result)
    } catch (error) {
      revert()
      throw error
    }
  }

  #assertMovable(): void {
    const { copy } = this.store
    if (this.isOffered && copy && isOutline(copy.snapshot()))
      throw new TypeError(`the key is being handed over, but ${messageOf(copy.snapshotError)}`)
  }

  /** Rejects calls while a timed-out method holds a state that cannot be cloned. */
  #blockUntil(finished: Promise<void>): void {
    this.#host.reports.callback('snapshot', this.key, this.store.copy?.snapshotError)
    this.#isStuck = true
    this.#rejectWaiting(stuckError())
    void finished.then(() => {
      this.#isStuck = false
    })
  }

  async #commit(): Promise<void> {
    const { replies, needsCheck } = this.#batch!
    this.#host.savingCount++
    try {
      if (!(await this.store.commit()) && needsCheck) await this.store.assertCurrent() // mutant: check-row
      for (const { send } of replies) send()
    } catch (error) {
      const isRefused = error instanceof RefusedError // mutant: tell-refusal
      this.#host.reports.callback('save', this.key, error)
      const failure =
        isRefused || isUnwritten(error)
          ? notSaved(error)
          : holderError('OUTCOME_UNKNOWN', `save failed: ${messageOf(error)}`)
      for (const { reject } of replies) reject(failure)
    }
    this.#host.savingCount--
    this.#batch = undefined
  }

  #rejectWaiting(error: Error): void {
    while (this.waitingCount > 0) this.#waiting!.shift()!.reject(error)
  }

  async #exclusively<T>(work: () => Promise<T>): Promise<T> {
    this.#isRunning = true
    try {
      return await work()
    } finally {
      this.#release()
    }
  }

  #release(): void {
    this.#isRunning = false
    this.#frame = undefined
    this.advance()
  }
}
