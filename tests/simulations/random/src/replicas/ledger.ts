/** The record, outside the product, of every write and of what a read may lack. */
import type { KeyRanges } from '@hearsay/ring'
import type { World } from '@hearsay/simulator'
import { Journal } from '../harness/journal.ts'
import { timeText } from '../harness/trace.ts'
import { QUORUM } from './case.ts'
import type { Volume } from './volume.ts'

export type Invariant =
  | 'quorum-read'
  | 'all-read'
  | 'shard-read'
  | 'quorum-write'
  | 'whole-replica'
  | 'no-failed-call'
  | 'no-failed-move'
  | 'at-most-once'
  | 'placement'
  | 'no-hang'
  | 'no-warning'

/** How many violations of one invariant the trace shows. */
const MAX_TRACED = 4
/** How long after its start a write may still be on its way to its last replica. */
const SPREAD_MS = 3000

export interface Write {
  readonly id: number
  readonly key: string
  readonly startedAtMs: number
  /** The value of {@link Ledger.era} when it began. */
  readonly era: number | undefined
  readonly history: { readonly atMs: number; readonly what: string }[]
  isAcknowledged: boolean
  /** Whether no replica had a reason to miss it. */
  isComplete: boolean
  /** `lost`: all its copies were destroyed. `weakened`: fewer than a quorum are left, and nothing can restore them. */
  excuse: 'lost' | 'weakened' | undefined
}

/** A condition that may hold for several reasons at once. */
export class Period {
  #count = 0
  #endedAtMs = Number.NEGATIVE_INFINITY
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  get isOn(): boolean {
    return this.#count > 0
  }

  heldSince(atMs: number): boolean {
    return this.isOn || this.#endedAtMs >= atMs
  }

  async during<Result>(task: () => Promise<Result>): Promise<Result> {
    this.#count++
    try {
      return await task()
    } finally {
      this.#count--
      this.#endedAtMs = this.#world.now
    }
  }
}

export class Ledger extends Journal<Invariant> {
  readonly writes: Write[] = []
  /** The volumes of the ring's instances, whether they run or not. */
  readonly volumes = new Set<Volume>()
  /** While a step leaves no quorum, or a fault lasts, calls may fail. */
  readonly outage: Period
  /** While a fault lasts, moves may fail too, and members may warn. */
  readonly fault: Period
  /** While instances start after all have crashed with their data in memory, they may report that loss. */
  readonly totalLoss: Period
  /** Numbers the periods in which every key keeps its replicas. It is undefined between them. */
  era: number | undefined
  readonly #absence: Period
  readonly #givenUp = new Set<Volume>()
  readonly #violationCounts = new Map<string, number>()
  /** The calls of the hook `read`. */
  readonly #copies: { readonly ranges: KeyRanges; readonly atMs: number }[] = []
  readonly #repeats: { readonly what: string; readonly key: string; readonly firstAtMs: number }[] = []
  #eraCount = 0
  #eraBeganAtMs = 0

  constructor(world: World) {
    super(world)
    this.outage = new Period(world)
    this.fault = new Period(world)
    this.totalLoss = new Period(world)
    this.#absence = new Period(world)
  }

  override violate(checker: Invariant | 'no-exception', what: string): void {
    const count = this.#violationCounts.get(checker) ?? 0
    this.#violationCounts.set(checker, count + 1)
    if (count < MAX_TRACED) super.violate(checker, what)
  }

  beginEra(): void {
    if (this.era !== undefined) return
    this.era = ++this.#eraCount
    this.#eraBeganAtMs = this.now
  }

  /** Whether a key may have had other replicas at some time since then. */
  hasMovedSince(atMs: number): boolean {
    return this.era === undefined || this.#eraBeganAtMs >= atMs
  }

  endEra(): void {
    this.era = undefined
  }

  /** Runs a task during which a replica may miss writes. */
  withAbsence<Result>(task: () => Promise<Result>): Promise<Result> {
    for (const write of this.writes) if (write.startedAtMs > this.now - SPREAD_MS) write.isComplete = false
    return this.#absence.during(task)
  }

  begin(key: string): Write {
    const write: Write = {
      id: this.writes.length,
      key,
      startedAtMs: this.now,
      era: this.era,
      history: [],
      isAcknowledged: false,
      isComplete: !this.#absence.heldSince(this.now - SPREAD_MS),
      excuse: undefined,
    }
    this.writes.push(write)
    return write
  }

  note(id: number, what: string): void {
    this.writes[id]!.history.push({ atMs: this.now, what })
  }

  acknowledge(write: Write): void {
    write.isAcknowledged = true
    this.note(write.id, 'acknowledged')
    this.count('acknowledged writes')
    // Such a write is at risk even if its last request arrives before any read could miss it.
    const isShort = write.isComplete && !this.outage.heldSince(write.startedAtMs) && this.#copiesOf(write) < QUORUM
    if (isShort && write.excuse === undefined) this.violate('quorum-write', `no quorum has ${story(write)}`)
  }

  /** Called when a handler stores a write, which may be after the loss of its first copy. */
  stored(id: number, volume: Volume): void {
    const write = this.writes[id]!
    if (write.excuse === 'lost') write.excuse = undefined
    if (this.#givenUp.has(volume)) write.excuse = 'weakened'
    this.note(id, `stored on ${volume.name}`)
  }

  mount(volume: Volume): void {
    this.volumes.add(volume)
    this.#givenUp.delete(volume)
  }

  /** Without `handover`, the copies of an instance count as destroyed once it begins to leave the ring for good. */
  giveUp(volume: Volume): void {
    this.#givenUp.add(volume)
    this.destroy(volume, false)
  }

  /**
   * Records that a volume is gone, or is replaced by an old copy. If the ring can notice that and restore the copies,
   * only the writes that have no other copy are excused.
   */
  destroy(volume: Volume, isRestorable: boolean, oldCopy?: Volume): void {
    this.volumes.delete(volume)
    for (const write of this.writes) {
      const { id, key } = write
      if (!volume.has(key, id) || (!isRestorable && oldCopy?.has(key, id))) continue
      this.note(id, `destroyed with ${volume.name}`)
      const left = this.#copiesOf(write)
      if (isRestorable && left === 0) write.excuse ??= 'lost'
      if (isRestorable) continue
      // During a move, two copies may be those of a replica and of its successor, which count as one.
      const mayBeOne = oldCopy !== undefined && this.era === undefined && !write.isComplete
      if (left < QUORUM || mayBeOne) write.excuse = 'weakened'
      write.isComplete = false
    }
  }

  copying(ranges: KeyRanges): void {
    this.#copies.push({ ranges, atMs: this.now })
  }

  /** Records that a process runs a request again. It may do so before the copy that justifies it has begun. */
  repeated(what: string, key: string, firstAtMs: number): void {
    this.trace(what, true)
    this.#repeats.push({ what, key, firstAtMs })
  }

  /** A request may run again only if its key has been copied since. Call it while no move is running. */
  checkRepeats(): void {
    for (const { what, key, firstAtMs } of this.#repeats.splice(0))
      if (this.#copies.some(({ ranges, atMs }) => atMs >= firstAtMs && ranges.includes(key)))
        this.count('requests repeated after a copy')
      else this.violate('at-most-once', what)
  }

  /** The writes that a read must have if it begins now. */
  due(): Write[] {
    return this.writes.filter(({ isAcknowledged, excuse }) => isAcknowledged && excuse === undefined)
  }

  /** Checks a replica as it answers a read. The other replica of the quorum would usually hide what it lacks. */
  checkReplica(volume: Volume, key: string): void {
    const isOnAll = (write: Write): boolean => write.isComplete && write.startedAtMs < this.now - SPREAD_MS
    const missing = this.due().find((write) => write.key === key && isOnAll(write) && !volume.has(key, write.id))
    if (missing) this.violate('whole-replica', `${volume.name} answers a read without ${story(missing)}`)
  }

  checkRead(invariant: Invariant, what: string, due: readonly Write[], responses: readonly number[][]): void {
    const found = new Set(responses.flat())
    const missing = due.filter(({ id, excuse }) => !found.has(id) && excuse === undefined)
    this.count(`checks of ${invariant}`)
    if (missing.length > 0)
      this.violate(invariant, `${what} lacks ${missing.length} of ${due.length} writes, such as ${story(missing[0]!)}`)
  }

  #copiesOf({ key, id }: Write): number {
    return new Set([...this.volumes].flatMap((volume) => (volume.has(key, id) ? [volume.domain] : []))).size
  }
}

export function story({ id, key, startedAtMs, history }: Write): string {
  const events = history.map(({ atMs, what }) => `${what} at ${timeText(atMs)}`)
  return `write ${id} of ${key} (${[`sent at ${timeText(startedAtMs)}`, ...events].join(', ')})`
}
