/** One key on its holder: its copy and its queued calls. All operations on the copy are serialized. */
import { encodeData } from '@hearsay/encoding/plain-data'
import { Fifo } from '@hearsay/runtime'
import { backoff, detached, inCurrentContext, isThenable, messageOf, pause } from '@hearsay/runtime/internal'
import { Frame, frames, prefixOf } from './call-chain.ts'
import { Copy } from './copy.ts'
import { holderError } from './errors.ts'
import type { Settings } from './options.ts'
import { type CallReply, HANDOVER_TIMEOUT_MS, type Refusal } from './protocol.ts'
import { reportCallback, reportConflict, reportLoss } from './reports.ts'
import { inTime, TimeoutError } from './time-limit.ts'

export interface EntryShard {
  readonly settings: Settings
  /** Whether methods may start. */
  readonly isServing: boolean
  readonly isClosed: boolean
  /** Called when an entry has neither state nor pending work. */
  remove(entry: Entry): void
}

export interface Invocation {
  readonly method: (state: object, ...args: unknown[]) => unknown
  readonly args: readonly unknown[]
  readonly chain: readonly string[] | undefined
  /** The request context, whose signal aborts when the caller stops waiting. */
  readonly context: { readonly signal: AbortSignal }
  /** Called synchronously if the call is refused while queued. */
  refused(): void
}

interface Waiting {
  readonly invocation: Invocation
  /** Starts the call in the async context of its request. */
  readonly start: () => void
  readonly resolve: (reply: CallReply) => void
  readonly reject: (error: unknown) => void
}

/** Bounds of the exponential backoff before a failed `save` is retried. */
const FIRST_RETRY_MS = 50
const LAST_RETRY_MS = 2000

const stuckError = (): Error => holderError('KEY_BUSY', 'a method of the key has timed out and is still running')

export class Entry {
  readonly key: string
  readonly #shard: EntryShard
  readonly #settings: Settings
  #copy: Copy | undefined
  #waiting: Fifo<Waiting> | undefined
  #isRunning = false
  #frame: Frame | undefined
  /** Number of handovers that have announced a copy of the key but not yet delivered it. */
  #awaitedCopies = 0
  #arrived: Copy[] | undefined
  /** The pending handover or final save. It runs once the key is idle, and no call runs afterwards. */
  #depart: (() => void) | undefined
  /** Whether a timed-out method still holds the live object, because taking a snapshot failed. */
  #isStuck = false
  /** A `save` that has timed out, and could still overwrite a later one. */
  #lateSave: Promise<void> | undefined
  usedAtMs: number

  constructor(key: string, shard: EntryShard) {
    this.key = key
    this.#shard = shard
    this.#settings = shard.settings
    this.usedAtMs = shard.settings.system.now()
  }

  /** Whether the entry is running an operation or waiting for a copy. */
  get isBusy(): boolean {
    return this.#isRunning || this.#awaitedCopies > 0
  }

  /** Whether the entry has a copy or is about to get one. */
  get isLive(): boolean {
    return this.#copy !== undefined || this.isBusy
  }

  get waitingCount(): number {
    return this.#waiting?.length ?? 0
  }

  /** Whether a method in a call's chain is running on this key, here or on the previous holder. */
  waitsFor(chain: readonly string[]): boolean {
    const prefix = prefixOf(this.#settings.name, this.key)
    if (this.#awaitedCopies > 0 && chain.some((link) => link.startsWith(prefix))) return true
    return this.#frame !== undefined && chain.includes(this.#frame.link)
  }

  call(invocation: Invocation): CallReply | Promise<CallReply> {
    if (this.#isStuck) throw stuckError()
    const state = this.#copy?.state
    if (state && !this.isBusy && this.waitingCount === 0 && this.#shard.isServing)
      return this.#callNow(state, invocation)
    return new Promise((resolve, reject) => {
      const start = inCurrentContext(
        () => void this.#exclusively(() => this.#callLater(invocation).then(resolve, reject)),
      )
      this.#waiting ??= new Fifo()
      this.#waiting.push({ invocation, start, resolve, reject })
      this.advance()
    })
  }

  refuseWaiting(refusal: Refusal): void {
    for (let call = this.#waiting?.shift(); call; call = this.#waiting!.shift()) {
      call.invocation.refused() // mutant: forget-refused
      call.resolve(refusal)
    }
    this.advance()
  }

  expectCopy(): void {
    this.#awaitedCopies++
  }

  /** Ends the wait started by {@link expectCopy}. `copy` is `undefined` if no state was delivered. */
  receiveCopy(copy: Copy | undefined): void {
    this.#awaitedCopies--
    if (copy) this.#arrived = [...(this.#arrived ?? []), copy]
    this.advance()
  }

  /** Passes the copy to `send` as a snapshot once the key is idle. If the snapshot fails, the copy is saved instead. */
  handOver(send: (copy: Copy | undefined) => void): void {
    this.#depart = () => {
      try {
        detached(() => this.#copy?.pack(this.#settings))
      } catch (error) {
        const untilMs = this.#settings.system.now() + HANDOVER_TIMEOUT_MS
        return void this.#exclusively(() => this.#saveOrLose(error, untilMs))
      }
      const copy = this.#copy
      this.#copy = this.#depart = undefined
      send(copy)
    }
    this.advance()
  }

  /**
   * Saves and unloads the copy once the key is idle, because no member can accept it. Resolves with false if the state
   * is lost.
   */
  retire(untilMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      this.#depart = () => {
        this.#depart = undefined
        if (this.#settings.save === undefined) this.#copy = undefined
        if (this.#copy === undefined) resolve(true)
        else void this.#exclusively(() => this.#saveOrLose(undefined, untilMs).then(resolve))
      }
      this.advance()
    })
  }

  /** Saves and unloads an idle copy. The copy stays loaded if `save` fails or a call arrives meanwhile. */
  async unload(): Promise<void> {
    if (this.isBusy || this.#copy === undefined || this.#depart || !this.#shard.isServing) return
    if (this.#isStuck || this.#lateSave) return
    await this.#exclusively(async () => {
      try {
        await this.#save()
        if (this.waitingCount === 0) this.#copy = undefined
      } catch (error) {
        reportCallback(this.#settings, 'save', this.key, error)
      }
    })
  }

  /** Starts the next operation: installing a received copy, a handover or final save, or a queued call. */
  advance(): void {
    while (!this.#isRunning) {
      const arrived = this.#arrived?.shift()
      if (arrived && this.#copy) return void this.#exclusively(() => this.#resolveConflict(arrived))
      if (arrived) {
        this.#copy = arrived
        continue
      }
      if (this.#awaitedCopies > 0) return // mutant: await-copy
      if (this.#depart) this.#depart()
      else if (this.waitingCount === 0) return void (this.#copy || this.#shard.remove(this))
      else if (!this.#shard.isServing) return
      else this.#start(this.#waiting!.shift()!)
    }
  }

  #start({ invocation, start, reject }: Waiting): void {
    const { signal } = invocation.context
    if (signal.aborted) reject(signal.reason)
    else start()
  }

  /** Fast path for an idle, loaded key. It needs no promise if the method is synchronous. */
  #callNow(state: object, { method, args, chain }: Invocation): CallReply | Promise<CallReply> {
    const frame = new Frame(this.#settings.name, this.key, chain)
    this.#frame = frame
    let result: unknown
    this.#isRunning = true
    this.#copy!.callCount++
    try {
      result = frames.run(frame, method, state, ...args)
      if (isThenable(result)) return this.#exclusively(() => this.#finish(result, frame))
      return result === undefined ? [] : [result]
    } finally {
      if (!isThenable(result)) {
        frame.isFinished = true
        this.#release()
      }
    }
  }

  async #callLater({ method, args, chain }: Invocation): Promise<CallReply> {
    const frame = new Frame(this.#settings.name, this.key, chain)
    this.#frame = frame
    try {
      const state = this.#copy?.state ?? (await frames.run(frame, () => this.#load()))
      this.#copy!.callCount++
      return await this.#finish(frames.run(frame, method, state, ...args), frame)
    } finally {
      frame.isFinished = true
    }
  }

  async #finish(pending: unknown, frame: Frame): Promise<CallReply> {
    try {
      const result = isThenable(pending) ? await inTime(pending, this.#settings) : pending
      if (typeof result !== 'object' || result === null) return result === undefined ? [] : [result]
      // Encodes the result now, because it may reference the state, which the next method could modify before the reply
      // is encoded.
      return encodeData(result, 'result', (message) => new TypeError(message)) // mutant: copy-result
    } catch (error) {
      if (!(error instanceof TimeoutError)) throw error
      reportCallback(this.#settings, 'a method', this.key, error)
      this.#abandonState(error)
      throw holderError('OUTCOME_UNKNOWN', error.message)
    } finally {
      frame.isFinished = true
    }
  }

  /**
   * Replaces the object with a snapshot, so that a timed-out callback that still holds it cannot interfere with later
   * methods.
   */
  #abandonState({ finished }: TimeoutError): void {
    try {
      this.#copy?.detach(this.#settings)
    } catch (error) {
      reportCallback(this.#settings, 'snapshot', this.key, error)
      this.#isStuck = true
      this.#rejectWaiting(stuckError())
      void finished.then(() => {
        this.#isStuck = false
      })
    }
  }

  #rejectWaiting(error: Error): void {
    while (this.waitingCount > 0) this.#waiting!.shift()!.reject(error)
  }

  async #load(): Promise<object> {
    const { load } = this.#settings
    const callback = this.#copy ? 'restore' : 'load'
    try {
      this.#copy ??= Copy.loaded(await inTime(load(this.key), this.#settings), this.#settings)
      return this.#copy.restore(this.key, this.#settings)
    } catch (error) {
      reportCallback(this.#settings, callback, this.key, error)
      const failure = holderError('LOAD_FAILED', `${callback} failed: ${messageOf(error)}`)
      // Queued calls fail too, because each would otherwise wait for its own load attempt.
      this.#rejectWaiting(failure)
      throw failure
    }
  }

  async #save(): Promise<void> {
    const settings = this.#settings
    const { save } = settings
    if (save === undefined) return
    await inTime(this.#lateSave, settings)
    this.#lateSave = undefined
    try {
      const saving = detached(() => save(this.key, this.#copy!.restore(this.key, settings)))
      if ((await inTime(saving, settings)) !== false) return
    } catch (error) {
      if (error instanceof TimeoutError)
        this.#lateSave = error.finished.then(() => {
          this.#lateSave = undefined
        })
      throw error
    }
    this.#copy = undefined
    reportConflict(settings, this.key, 'save() found a newer version')
  }

  /**
   * Unloads a copy that cannot be handed over. Retries saving it until `untilMs`, and resolves with whether that
   * succeeded.
   */
  async #saveOrLose(cause: unknown, untilMs: number): Promise<boolean> {
    const { save, system } = this.#settings
    const nextDelayMs = backoff(FIRST_RETRY_MS, LAST_RETRY_MS, () => system.random())
    let failure: unknown = cause ?? new Error(`no save has succeeded for ${HANDOVER_TIMEOUT_MS} ms`)
    if (save && cause !== undefined) reportCallback(this.#settings, 'snapshot', this.key, cause)
    while (save && system.now() < untilMs && !this.#shard.isClosed) {
      try {
        await this.#save() // mutant: save-last
        this.#copy = undefined
        return true
      } catch (error) {
        failure = error
        await pause(system, nextDelayMs(), undefined, false)
      }
    }
    if (!this.#shard.isClosed) reportLoss(this.#settings, this.key, failure)
    this.#copy = undefined
    return false
  }

  async #resolveConflict(arrived: Copy): Promise<void> {
    const settings = this.#settings
    const { key } = this
    const { onConflict } = settings
    const [kept, discarded] = arrived.supersedes(this.#copy!) ? [arrived, this.#copy!] : [this.#copy!, arrived]
    this.#copy = kept
    if (onConflict === undefined) return reportConflict(settings, key, 'merge them in onConflict, or set minMembers')
    try {
      // mutant: report-conflict
      await inTime(
        detached(() => onConflict(key, kept.restore(key, settings), discarded.restore(key, settings))),
        settings,
      )
    } catch (error) {
      reportCallback(settings, 'onConflict', key, error)
      if (error instanceof TimeoutError) this.#abandonState(error)
    }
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
    this.usedAtMs = this.#settings.system.now()
    this.advance()
  }
}
