/**
 * The model of the store: a list of operations, each with the operations that its writer had seen. The model does not
 * order concurrent operations, so it yields every permitted result of a read.
 */
import { HOUR_MS, type Key, MINUTE_MS, typeOf } from './case.ts'
import type { Edited, Event, Moment } from './history.ts'
import { type Deadline, type Knowledge, type Member, type Operation, PLAUSIBLE_MS } from './knowledge.ts'

const NEVER = Number.POSITIVE_INFINITY
/** The store rounds times to milliseconds. */
const ROUNDING_MS = 2
const permanent: Deadline = { earliestMs: NEVER, latestMs: NEVER }

const spanning = (deadlines: readonly Deadline[]): Deadline => ({
  earliestMs: Math.min(...deadlines.map(({ earliestMs }) => earliestMs)),
  latestMs: Math.max(...deadlines.map(({ latestMs }) => latestMs)),
})

type EditEvent = Edited & Moment
type Details = Partial<Pick<Operation, 'value' | 'deadline' | 'copy' | 'isOptional'>>

interface Kept {
  readonly key: Key
  readonly parts: readonly { readonly part: string; readonly value: number; readonly deadline: Deadline }[]
}

export class Model {
  readonly operations: Operation[] = []
  readonly #byKey = new Map<Key, Operation[]>()
  readonly #kept = new Map<number, Kept>()
  /** The process that made each addition to a counter. */
  readonly #adders = new Map<string, number>()
  readonly #knowledge: Knowledge
  readonly #events: readonly Event[]

  constructor(knowledge: Knowledge, events: readonly Event[]) {
    this.#knowledge = knowledge
    this.#events = events
  }

  /** The operations on a key, or those that affect one of its parts. */
  on(key: Key, part?: string): readonly Operation[] {
    const all = this.#byKey.get(key) ?? []
    return part === undefined ? all : all.filter((each) => (each.part ?? part) === part)
  }

  /** Returns an operation that the member has received and that supersedes the write, if there is one. */
  replacementOf(write: Operation, member: Member, trueMs: number): Operation | undefined {
    if (member.mayPrefer(write, trueMs)) return undefined
    return this.on(write.key).find((each) => {
      if (!each.replaces.has(write) || each.isOptional || member.mayRefuse(each, trueMs)) return false
      // A backdated operation replaces this one, but does not inherit its precedence over older writes.
      if (this.on(write.key).some((later) => later.isBackdated && later.replaces.has(each))) return false
      const checkedMs = each.hasLapsedEarly ? this.#knowledge.logCheckedMs : trueMs
      if (each.value === undefined || isExpired(each, member, checkedMs)) return member.knows.has(each)
      // If a fast clock has expired the write that overwrote this one, no copy of either may be left.
      const isOverwritten = this.on(write.key).some((later) => later.hasLapsedEarly && later.replaces.has(each))
      return member.holds.has(each) && !isOverwritten
    })
  }

  /** The writes of a part that a member may read. */
  readable(key: Key, part: string, member: Member, trueMs: number): Operation[] {
    return this.on(key, part).filter(
      (each) =>
        each.value !== undefined && !isExpired(each, member, trueMs) && !this.replacementOf(each, member, trueMs),
    )
  }

  /** A write that a member has, and that no deletion or expiry can have removed. The part must then be visible. */
  required(key: Key, part: string, member: Member, trueMs: number): Operation | undefined {
    const all = this.on(key, part)
    const isHeld = (each: Operation): boolean =>
      member.holds.has(each) && !each.isOptional && !member.mayRefuse(each, trueMs)
    const removers = all.filter((each) => each.value === undefined || (each.hasLapsed && !isHeld(each)))
    if (removers.some((remover) => member.mayPrefer(remover, trueMs))) return undefined
    return all.findLast((each) => isHeld(each) && removers.every((remover) => each.follows.has(remover)))
  }

  apply(event: EditEvent): void {
    const { key, trueMs } = event
    const member = this.#knowledge.members[event.member]!
    if (event.kind === 'delete') this.#add(event, undefined)
    else if (event.kind === 'remove') for (const part of event.parts) this.#add(event, part)
    else if (event.kind === 'write-back') this.#writeBack(event, this.#kept.get(event.id)!)
    else if (event.kind === 'keep') {
      const parts = Object.entries(event.before).map(([part, value]) => {
        const writes = this.readable(key, part, member, trueMs).filter((each) => each.value === value)
        // If there is no matching write, the read has already been reported as a violation.
        const deadline =
          writes.length > 0 ? spanning(writes.map((each) => each.deadline)) : { earliestMs: 0, latestMs: NEVER }
        return { part, value: typeOf(key) === 'counter' ? 1 : value, deadline }
      })
      this.#kept.set(event.id, { key, parts })
    } else {
      const { ttlMs = NEVER, windowMs } = event.lifetime
      const clockMs = trueMs + member.offsetMs
      const endMs = windowMs ? (Math.floor(clockMs / windowMs) + 1) * windowMs : clockMs + ttlMs
      const deadline = { earliestMs: endMs - ROUNDING_MS, latestMs: endMs + ROUNDING_MS }
      if (typeOf(key) === 'counter') this.#count(event, event.part, deadline)
      else this.#add(event, event.part, { value: event.value, deadline })
    }
  }

  /**
   * The additions of one process form one count, which expires as a whole, at the latest deadline that any of them has
   * set. A count that begins without a deadline gets the latest of the others.
   */
  #count(event: EditEvent, part: string, own: Deadline): void {
    const { key, before, trueMs } = event
    const member = this.#knowledge.members[event.member]!
    const earlier = [...this.#adders].filter(([, process]) => process === member.process).map(([name]) => name)
    const continued = earlier.filter((name) => name in before)
    const writes = continued.flatMap((name) => this.readable(key, name, member, trueMs))
    const limits = [own, ...writes.map((each) => each.deadline)].filter(({ earliestMs }) => earliestMs < NEVER)
    const longest = limits.reduce((a, b) => (b.latestMs > a.latestMs ? b : a), limits[0] ?? permanent)
    // A count that may have been permanent may now have this deadline.
    const latest = longest.latestMs === NEVER ? spanning([own, longest]) : longest
    const initial = own.earliestMs < NEVER ? own : this.#inherited(event, part)
    // Increments that survived a concurrent `clear`, or were written back, may form a separate count.
    const isUnsure =
      continued.length > 0 &&
      (member.wasSetBack ||
        this.on(key).some(
          (each) =>
            each.copy !== undefined ||
            (each.value === undefined &&
              continued.some((name) => !writes.some((write) => write.part === name && write.follows.has(each)))),
        ))
    const deadline = continued.length === 0 ? initial : isUnsure ? spanning([own, initial, ...limits]) : latest
    for (const name of continued) this.#add(event, name, { value: 1, deadline, isOptional: isUnsure })
    // A count that has expired on its own writer is replaced by the new one.
    for (const name of earlier)
      if (!(name in before) && this.on(key, name).some((each) => each.value !== undefined))
        this.#add(event, name, { isOptional: true })
    this.#adders.set(part, member.process!)
    this.#add(event, part, { value: 1, deadline })
  }

  /** The deadline of the last count to expire among those that a writer sees. */
  #inherited({ key, after, member, trueMs }: EditEvent, part: string): Deadline {
    // After a clock was set back, counts that it had expired early reappear only with the write.
    const others = Object.keys(after).filter((name) => name !== part)
    const deadlines = others.map((name) => {
      const writes = this.readable(key, name, this.#knowledge.members[member]!, trueMs)
      return writes.length > 0 ? spanning(writes.map((each) => each.deadline)) : { earliestMs: 0, latestMs: NEVER }
    })
    if (deadlines.length === 0) return permanent
    return {
      earliestMs: Math.max(...deadlines.map(({ earliestMs }) => earliestMs)),
      latestMs: Math.max(...deadlines.map(({ latestMs }) => latestMs)),
    }
  }

  /**
   * A part without a live counterpart is a new write that keeps its deadline. Otherwise the two merge, and either may
   * win.
   */
  #writeBack(event: Extract<EditEvent, { readonly kind: 'write-back' }>, kept: Kept): void {
    const { key, before, after, id: copy } = event
    const type = typeOf(key)
    const member = this.#knowledge.members[event.member]!
    const present = Object.keys(before)
    for (const part of present) {
      const isOmitted = event.via === 'update' && !kept.parts.some((each) => each.part === part)
      if (type === 'counter' ? !(part in after) : isOmitted) this.#add(event, part)
    }
    // A count from another key may replace a concurrent one of the same process.
    if (type === 'counter' && kept.key !== key) this.#add(event, undefined, { isOptional: true })
    for (const { part, value, deadline } of kept.parts) {
      const hasCounterpart = type === 'counter' ? present.length > 0 : part in before
      const hasLost = hasCounterpart && type !== 'counter' && part in after && after[part] !== value
      // The counterpart of a count is any other count of its process, also one that is concurrent.
      const isRival = (each: Operation): boolean =>
        each.process === this.#adders.get(part) && each.value !== undefined && !member.knows.has(each)
      const isOptional = hasCounterpart || (type === 'counter' && this.on(key).some(isRival))
      if (!hasLost) this.#add(event, part, { value, deadline, copy, isOptional })
    }
  }

  #add(event: EditEvent, part: string | undefined, details: Details = {}): void {
    const { key, atMs, trueMs } = event
    const { value, deadline = permanent, copy } = details
    const member = this.#knowledge.members[event.member]!
    const clockMs = trueMs + member.offsetMs
    const received = this.on(key, part).filter((each) => member.knows.has(each) || member.holds.has(each))
    // A backdated operation erases the timestamp of the write that it replaces, so only the clock orders this one.
    const isErased = (write: Operation): boolean =>
      write.datedMs > Math.min(trueMs, clockMs) &&
      event.before[write.part!] !== write.value &&
      received.some((each) => each.isBackdated && each.member === event.member && each.replaces.has(write))
    const seen = received.filter((each) => !isErased(each))
    const dates = [...this.on(key), ...(copy ? this.on(this.#kept.get(copy)!.key) : [])].map((each) => each.datedMs)
    const orderMs = trueMs + this.#knowledge.orderOffsetMs(member)
    const earlier = [...dates, member.latestOrderMs].filter((each) => each <= orderMs + HOUR_MS)
    const datedMs = Math.max(orderMs, ...earlier)
    const isFarAhead = datedMs > trueMs + PLAUSIBLE_MS
    const isFarBehind = member.offsetMs < 0 && Math.max(trueMs, ...dates) > clockMs + PLAUSIBLE_MS
    const isExcused = (isFarAhead || isFarBehind) && this.#isWarned(event)
    const isLastWriter = typeOf(key) === 'register' || typeOf(key) === 'map'
    const isReplaced = (write: Operation): boolean => {
      // The writer cannot see an entry that has expired locally, even if a member with a slower clock still shows it.
      if (!member.holds.has(write)) return false
      if (value === undefined) return true
      if (copy !== undefined) return false
      // In a set or counter, a process replaces only its own write. Writes of other processes keep their lifetime.
      return isLastWriter || (write.process === member.process && write.copy === undefined)
    }
    // A copy may keep its old timestamp, and then loses to a write that is hidden here but live elsewhere.
    const isLiveElsewhere = (each: Operation): boolean =>
      each.value !== undefined &&
      this.#knowledge.members.some((other) => !isExpired(each, other, trueMs)) &&
      !this.replacementOf(each, member, trueMs)
    const operation: Operation = {
      ...{ key, part, value, deadline, copy, atMs, datedMs, isExcused },
      member: event.member,
      process: member.process!,
      follows: new Set(copy === undefined ? seen : seen.filter((each) => !isLiveElsewhere(each))),
      replaces: new Set(seen.filter((each) => each.value !== undefined && isReplaced(each))),
      isOptional: isExcused || (details.isOptional ?? false),
      isBackdated: isExcused && isFarBehind,
      hasLapsed: false,
      hasLapsedEarly: false,
      hasMatured: false,
    }
    this.operations.push(operation)
    this.#byKey.set(key, [...this.on(key), operation])
    member.knows.set(operation, atMs)
    if (value !== undefined) member.holds.set(operation, atMs)
  }

  /**
   * Whether the writer got a clock warning after its clock was last stepped, or in the minute for which warnings are
   * throttled.
   */
  #isWarned({ member, atMs }: EditEvent): boolean {
    const own = this.#events.filter((event) => 'member' in event && event.member === member)
    const steppedAtMs = own.findLast((event) => event.kind === 'clock' && event.atMs <= atMs)?.atMs ?? atMs
    const sinceMs = Math.min(steppedAtMs, atMs - MINUTE_MS)
    return own.some((event) => event.kind === 'warning' && event.atMs >= sinceMs)
  }
}

export const isExpired = ({ deadline }: Operation, { offsetMs }: Member, trueMs: number): boolean =>
  trueMs + offsetMs >= deadline.latestMs
