/** The invariants of each key, checked from outside the members at every method call. */
import type { World } from '@hearsay/simulator'
import { Journal } from '../harness/journal.ts'

export interface Room {
  readonly ops: number[]
  version: number
}

/** One process. */
export interface Replica {
  readonly label: string
  hasCrashed: boolean
}

/**
 * - `deploys`: joins and leaves only, so every guarantee holds.
 * - `crashes`: a key may lose its operations if a member that had it has crashed.
 * - `splits`: pauses and partitions with false deaths. A key may have two copies, which the application merges.
 */
export type Mode = 'deploys' | 'crashes' | 'splits'

interface Truth {
  /** The operations that the single live copy must contain. */
  ops: number[]
  /** The members that have had the copy since its last method. */
  readonly keepers: Set<Replica>
  runningOn: Replica | undefined
  /** The last operation of each caller. */
  readonly lastOps: Map<Replica, number>
}

export class Model extends Journal {
  readonly mode: Mode
  /** The result of each operation that has run. */
  readonly results = new Map<number, number>()
  /** The operations of each key whose calls have resolved. */
  readonly acknowledged = new Map<string, number[]>()
  readonly #callers = new Map<number, Replica | undefined>()
  readonly #truths = new Map<string, Truth>()

  constructor(world: World, mode: Mode) {
    super(world)
    this.mode = mode
  }

  /** Numbers an operation. A nested call has no `caller`, since it is ordered only within its method. */
  newOp(caller: Replica | undefined): number {
    this.#callers.set(this.#callers.size + 1, caller)
    return this.#callers.size
  }

  opsOf(key: string): readonly number[] {
    return this.#truthOf(key).ops
  }

  /** Records that the receiver of a handover has acknowledged the key. */
  delivered(key: string, to: Replica): void {
    this.#truthOf(key).keepers.add(to)
  }

  begin(key: string, room: Room, on: Replica): void {
    if (this.mode === 'splits') return
    const truth = this.#truthOf(key)
    const { runningOn, keepers } = truth
    const isAlone = runningOn === undefined || runningOn.hasCrashed
    this.require(isAlone, 'one-at-a-time', () => `${key} runs on ${on.label} and on ${runningOn!.label}`)
    const isCurrent = room.ops.length === truth.ops.length && room.ops.at(-1) === truth.ops.at(-1)
    const mayBeLost = Array.from(keepers).some(({ hasCrashed }) => hasCrashed)
    this.require(
      isCurrent || mayBeLost,
      'one-copy',
      () => `${key} on ${on.label} has ${room.ops.length} operations instead of ${truth.ops.length}`,
    )
    if (!isCurrent) {
      truth.ops = [...room.ops]
      this.count('keys that lost operations in a crash')
    }
    truth.runningOn = on
    keepers.clear()
    keepers.add(on)
  }

  /** Records that a method has finished, after appending `op` if there is one. */
  end(key: string, room: Room, op?: number): void {
    const truth = this.#truthOf(key)
    truth.runningOn = undefined
    if (op === undefined) return
    this.require(!this.results.has(op), 'at-most-once', () => `operation ${op} of ${key} ran twice`)
    this.results.set(op, room.ops.length)
    truth.ops.push(op)
    const caller = this.#callers.get(op)
    if (caller === undefined || this.mode === 'splits') return
    const last = truth.lastOps.get(caller) ?? 0
    this.require(op > last, 'in-order', () => `operation ${op} of ${caller.label} on ${key} ran after ${last}`)
    truth.lastOps.set(caller, op)
  }

  /**
   * With `one-copy`, this makes the history linearizable: each operation takes effect once, between its call and its
   * result.
   */
  resolved(key: string, op: number, length: number): void {
    const expected = this.results.get(op)
    this.require(length === expected, 'right-result', () => `operation ${op} returned ${length} instead of ${expected}`)
    this.acknowledged.set(key, [...(this.acknowledged.get(key) ?? []), op])
    this.count('calls that resolved')
  }

  rejected(op: number, { code, message }: { readonly code?: string; readonly message: string }): void {
    const what = (): string => `operation ${op} rejected with ${code}: ${message}`
    this.count(`calls that rejected with ${code}`)
    this.require(this.mode !== 'deploys', 'no-failure', what)
    const isHonest = code === 'OUTCOME_UNKNOWN' || (code === 'UNAVAILABLE' && !this.results.has(op))
    this.require(isHonest, 'honest-error', what)
  }

  #truthOf(key: string): Truth {
    const truth = this.#truths.get(key) ?? { ops: [], keepers: new Set(), runningOn: undefined, lastOps: new Map() }
    this.#truths.set(key, truth)
    return truth
  }
}
