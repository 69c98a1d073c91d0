/** Keeps a replica for each live member that sends entries, and discards it when that member's process is gone. */
import { Fifo, whenAborted } from '@hearsay/runtime/internal'
import { isUnsupported, type MessagingError } from '../errors.ts'
import { MAX_PRESENCE_UPDATE_CHANGES } from './limits.ts'
import { HEARTBEAT_MS, type PresenceLink, TICK_MS } from './link.ts'
import { Replica, type ReplicaSink } from './replica.ts'
import type { Entry } from './room.ts'
import { isUpdate, type UpdateStatus } from './updates.ts'
import type { View } from './view.ts'

/** Time without an update from a member after which a check request verifies that it has not restarted. */
const SILENCE_MS = 1.5 * HEARTBEAT_MS

/** Maximum time that `announce()` waits for the presence entries of the other members. */
export const MAX_PRESENCE_SYNC_MS = 5000

interface Owner {
  readonly replica: Replica
  checkAtMs: number
}

export class Receivers {
  readonly #link: PresenceLink
  readonly #view: View
  readonly #sink: ReplicaSink
  readonly #owners = new Map<string, Owner>()
  /** Entries that are being removed from the view, in one batch per event loop turn. */
  readonly #removals = new Fifo<Iterator<Entry>>()
  /** Called when a replica has changed, or was discarded. */
  readonly #waiters = new Set<() => void>()
  #disarm: (() => void) | undefined

  constructor(link: PresenceLink, view: View) {
    this.#link = link
    this.#view = view
    this.#sink = {
      add: (entry) => view.add(entry),
      remove: (entry) => view.remove(entry),
      removeAll: (entries) => {
        this.#removals.push(entries[Symbol.iterator]())
        if (this.#removals.length === 1) this.#removeSlice()
      },
    }
    link.stopped.addEventListener('abort', () => this.#disarm?.())
  }

  receive(member: string, update: unknown): UpdateStatus {
    if (!this.#link.live.has(member)) return 'later'
    const status = this.#apply(member, update)
    if (status === 'rejected') {
      this.forget(member)
      this.#link.warn(member, 'its entries are malformed or exceed a limit, and were discarded')
    }
    this.#view.flush()
    this.#wake()
    return status
  }

  /**
   * Resolves when the snapshots of those members that are still live have arrived, after {@link MAX_PRESENCE_SYNC_MS},
   * or on an abort.
   */
  whenComplete(members: readonly string[], signal: AbortSignal | undefined): Promise<void> {
    const { live, system, warn } = this.#link
    const isLacking = (member: string): boolean => live.has(member) && !this.#owners.get(member)?.replica.isComplete
    if (!members.some(isLacking) || signal?.aborted) return Promise.resolve()
    return new Promise((resolve) => {
      const done = (): void => {
        this.#waiters.delete(check)
        stopListening?.()
        disarm()
        resolve()
      }
      const check = (): void => void (members.some(isLacking) || done())
      const stopListening = signal && whenAborted(signal, done)
      const disarm = system.arm(MAX_PRESENCE_SYNC_MS, () => {
        for (const member of members.filter(isLacking))
          warn(member, `its entries did not arrive within ${MAX_PRESENCE_SYNC_MS} ms of announce(), and follow later`)
        done()
      })
      this.#waiters.add(check)
    })
  }

  /** Whether this member has a replica of another member's entries. */
  has(member: string): boolean {
    return (this.#owners.get(member)?.replica.size ?? 0) > 0
  }

  /**
   * Requests an update from a member, and discards its entries if a different process answers. Membership does not
   * report a quick restart.
   */
  async check(member: string): Promise<void> {
    const owner = this.#owners.get(member)
    if (owner) owner.checkAtMs = this.#link.system.now() + SILENCE_MS
    const isGone = await this.#link.ask(member, { check: true }).then(
      (run) => run !== owner?.replica.run,
      (error: MessagingError) => isUnsupported(error),
    )
    if (isGone && this.#owners.get(member) === owner) this.forget(member)
  }

  forget(member: string): void {
    const owner = this.#owners.get(member)
    this.#owners.delete(member)
    owner?.replica.discard()
    this.#wake()
  }

  close(): void {
    this.#owners.clear()
    this.#wake()
  }

  #wake(): void {
    for (const check of this.#waiters) check()
  }

  #apply(member: string, update: unknown): UpdateStatus {
    if (!isUpdate(update)) return 'rejected'
    let owner = this.#owners.get(member)
    if (owner?.replica.run !== update.run) {
      this.forget(member)
      owner = { replica: new Replica(member, update.run, this.#sink), checkAtMs: 0 }
      this.#owners.set(member, owner)
    }
    owner.checkAtMs = this.#link.system.now() + SILENCE_MS
    this.#arm()
    return owner.replica.apply(update)
  }

  #arm(): void {
    const { system, stopped } = this.#link
    if (stopped.aborted || this.#owners.size === 0) return
    this.#disarm ??= system.arm(TICK_MS, () => {
      this.#disarm = undefined
      const now = system.now()
      for (const [member, { replica, checkAtMs }] of this.#owners)
        if (replica.size > 0 && now >= checkAtMs) void this.check(member)
      this.#arm()
    })
  }

  #removeSlice(): void {
    for (let count = 0; count < MAX_PRESENCE_UPDATE_CHANGES && this.#removals.length > 0; count++) {
      const next = this.#removals.first!.next()
      if (next.done) this.#removals.shift()
      else this.#view.remove(next.value)
    }
    this.#view.flush()
    if (this.#removals.length > 0) this.#link.system.afterIo(() => this.#removeSlice())
  }
}
