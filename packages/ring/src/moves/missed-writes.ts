/** The keys whose writes each replica has missed, until this member has told it to repair them. */
import type { Disarm } from '@hearsay/runtime'
import { RING_SIZE } from '../lookup/key-ranges.ts'
import { KeyRanges } from '../lookup/range-set.ts'
import type { KnownRing } from './host.ts'
import { isSameVersion, type Layout } from './layout.ts'
import { Placement } from './placement.ts'

/** The keys are recorded in this many equal parts, so the memory does not grow with the writes. */
const PART_COUNT = 256
const PART_SIZE = RING_SIZE / PART_COUNT
const RETRY_MS = 2000

interface Misses {
  readonly parts: Uint8Array
  /** The layout at the first miss. */
  readonly layout: Layout | undefined
  lastAtMs: number
}

export class MissedWrites {
  readonly #link: KnownRing
  readonly #unsent = new Map<string, Misses>()
  readonly #inFlight = new Set<string>()
  #disarm: Disarm | undefined
  #isClosed = false

  constructor(link: KnownRing) {
    this.#link = link
  }

  /** The instances that have not been told yet. */
  get ids(): string[] {
    return [...this.#unsent.keys(), ...this.#inFlight]
  }

  /** Records that an instance lacks a write of the key with this hash, or without one of any key. */
  note(id: string, token?: number): void {
    const { parts } = this.#missesOf(id, this.#link.layout, this.#link.host.system.now())
    if (token === undefined) parts.fill(1)
    else parts[Math.floor(token / PART_SIZE)] = 1
  }

  /** Takes over the report of a member that is leaving. */
  adopt(id: string, keys: KeyRanges, agoMs: number): void {
    const { layout, placement, host } = this.#link
    if (!placement?.seats.has(id)) return
    const { parts } = this.#missesOf(id, layout, host.system.now() - agoMs)
    for (const { start, end } of keys) parts.fill(1, Math.floor(start / PART_SIZE), Math.floor(end / PART_SIZE) + 1)
  }

  /** Sends the last reports. That to an instance which this member cannot reach goes to another, which passes it on. */
  flush(): Promise<unknown>[] {
    const link = this.#link
    const relay = [...(link.placement?.seats.keys() ?? [])].find(
      (id) => (link.routeTo(id) ?? link.host.name) !== link.host.name,
    )
    const unreached = relay === undefined ? [] : [...this.#unsent].filter(([id]) => link.routeTo(id) === undefined)
    const relayed = unreached.map(([of, misses]) => link.hello(relay!, { missed: { ...this.#reportOf(misses), of } }))
    return [...relayed, ...this.sendAll()]
  }

  #reportOf({ parts, lastAtMs }: Misses): { bounds: number[]; agoMs: number } {
    const rangeAt = (at: number) => ({ start: at * PART_SIZE, end: (at + 1) * PART_SIZE - 1 })
    const keys = new KeyRanges([...parts.keys()].filter((at) => parts[at]).map(rangeAt))
    return { bounds: [...keys.bounds], agoMs: this.#link.host.system.now() - lastAtMs }
  }

  close(): void {
    this.#isClosed = true
    this.#disarm?.()
  }

  #missesOf(id: string, layout: Layout | undefined, atMs: number): Misses {
    const misses = this.#unsent.getOrInsertComputed(id, () => ({
      parts: new Uint8Array(PART_COUNT),
      layout,
      lastAtMs: atMs,
    }))
    misses.lastAtMs = Math.max(misses.lastAtMs, atMs)
    if (!this.#isClosed) this.#disarm ??= this.#link.host.system.arm(RETRY_MS, () => this.sendAll(), false)
    return misses
  }

  #add(id: string, { parts, layout, lastAtMs }: Misses): void {
    const all = this.#missesOf(id, layout, lastAtMs).parts
    for (const [at, isMissed] of parts.entries()) all[at]! |= isMissed
  }

  /** Sends the reports now. Returns those that are under way. */
  sendAll(): Promise<void>[] {
    const batch = [...this.#unsent]
    this.#disarm?.()
    this.#disarm = undefined
    this.#unsent.clear()
    for (const [id, misses] of batch) if (this.#inFlight.has(id)) this.#add(id, misses)
    return batch.flatMap(([id, misses]) => (this.#inFlight.has(id) ? [] : this.#send(id, misses)))
  }

  async #send(id: string, misses: Misses): Promise<void> {
    const link = this.#link
    const missed = this.#reportOf(misses)
    const keys = KeyRanges.ofBounds(missed.bounds)
    this.#inFlight.add(id)
    const isTold = (await link.hello(id, { missed })) !== undefined
    // A member that only calls learns of a removal by asking.
    if (!isTold && link.host.view().instance(id) === undefined) await link.refresh()
    this.#inFlight.delete(id)
    const { layout, placement } = link
    if (!isTold && placement?.seats.has(id)) this.#add(id, misses)
    else if (placement && misses.layout && !isSameVersion(layout, misses.layout)) {
      // A successor may have copied the keys from the instance that lacked them.
      const before = Placement.of(misses.layout)
      const lacked = keys.within(before.rangesOf(id))
      const replicas = new Set(placement.groupsIn(lacked).flatMap(({ current, future }) => [...current, ...future]))
      const hasGained = (other: string): boolean =>
        lacked.without(before.rangesOf(other)).overlaps(placement.rangesOf(other))
      const isSuccessor = (other: string): boolean => other !== id && (before.layout.move !== null || hasGained(other))
      for (const other of replicas) if (isSuccessor(other)) this.#add(other, { ...misses, layout }) // mutant: hints-follow-keys
    }
  }
}
