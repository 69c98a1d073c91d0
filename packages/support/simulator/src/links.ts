/** The link between each directed pair of members, and delay models. */

import type { Given } from '@hearsay/runtime'
import { type Checks, callable, number } from '@hearsay/runtime/internal'
import type { SimNode } from './node.ts'

/** The random behaviour of the link from one member to another. */
export interface LinkOptions {
  /** One-way latency of packets and stream chunks. */
  readonly delay?: DelayModel | undefined
  /** Probability that a packet is lost. */
  readonly loss?: number | undefined
  /** Probability that a packet that is not lost arrives twice. */
  readonly duplicate?: number | undefined
  /** Probability that a packet is delayed so that later ones overtake it. */
  readonly reorder?: number | undefined
  /** Maximum extra delay of a reordered packet, in milliseconds. */
  readonly reorderByMs?: number | undefined
}

export const linkChecks: Checks<LinkOptions> = {
  delay: callable,
  loss: number(0, 1),
  duplicate: number(0, 1),
  reorder: number(0, 1),
  reorderByMs: number(0),
}

/** Link options with every field set. */
export type Link = Required<Given<LinkOptions>>

export type Ends = SimNode | readonly SimNode[] | 'all'

/** Bit flags for what is blocked on a directed link: all traffic, new streams, or stream data. */
export const Blockade = { cut: 1, refuse: 2, stall: 4 } as const
/**
 * Offset of a second set of {@link Blockade} bits for fault plans, so that the end of a fault does not undo a manual
 * block.
 */
const PLANNED_SHIFT = 3

/** The faults that plans apply to a directed link, in addition to its options. */
export interface LinkFaults {
  /** Minimum packet loss probability. */
  readonly loss: number
  readonly duplicate: number
  readonly reorder: number
  /** Approximate additional latency. */
  readonly extraMs: number
  /** A bitmask of {@link Blockade}. */
  readonly blocked: number
}

export const noFaults: LinkFaults = { loss: 0, duplicate: 0, reorder: 0, extraMs: 0, blocked: 0 }

const PAIR_FACTOR = 2 ** 24

/** Holds the link options (per pair, per sender, per receiver and default) and the blocked links. */
export class Links {
  #default: Link
  readonly #from = new Map<number, Given<LinkOptions>>()
  readonly #to = new Map<number, Given<LinkOptions>>()
  readonly #pairs = new Map<number, Given<LinkOptions>>()
  /** The planned faults of each pair, applied on top of all rules. */
  readonly #faults = new Map<number, LinkFaults>()
  /** Cache of the merged options of each pair, invalidated when a rule or fault changes. */
  readonly #found = new Map<number, Link>()
  #hasRules = false
  /** Bits of {@link Blockade} by pair. */
  readonly #blocked = new Map<number, number>()
  /** The partition group of each member. Members of different groups cannot reach each other. */
  #groups: Map<number, number> | undefined

  constructor(byDefault: Link) {
    this.#default = byDefault
  }

  /**
   * Returns the options of a link. The pair's rule takes precedence, then the sender's, the receiver's, and the
   * default.
   */
  between(from: SimNode, to: SimNode | undefined): Link {
    const isUniform = !this.#hasRules && this.#faults.size === 0
    return isUniform ? this.#default : this.#find(from.index, (to ?? from).index)
  }

  #find(from: number, to: number): Link {
    const key = from * PAIR_FACTOR + to
    let link = this.#found.get(key)
    if (link === undefined) {
      const set = { ...this.#default, ...this.#to.get(to), ...this.#from.get(from), ...this.#pairs.get(key) }
      const faults = this.#faults.get(key)
      link = faults ? worse(set, faults) : set
      this.#found.set(key, link)
    }
    return link
  }

  /** Changes the given options for the links from `from` to `to`. */
  set(from: Ends, to: Ends, options: Given<LinkOptions>): void {
    this.#found.clear()
    if (from === 'all' && to === 'all') {
      this.#default = { ...this.#default, ...options }
      return
    }
    this.#hasRules = true
    if (from === 'all') for (const node of listed(to as Exclude<Ends, 'all'>)) merge(this.#to, node.index, options)
    else if (to === 'all') for (const node of listed(from)) merge(this.#from, node.index, options)
    else
      for (const sender of listed(from))
        for (const receiver of listed(to)) merge(this.#pairs, sender.index * PAIR_FACTOR + receiver.index, options)
  }

  /** Replaces the faults that plans apply to a pair. */
  setFaults(from: number, to: number, faults: LinkFaults): void {
    const key = from * PAIR_FACTOR + to
    const before = this.#faults.get(key) ?? noFaults
    if (isSame(before, faults)) return
    if (isSame(faults, noFaults)) this.#faults.delete(key)
    else this.#faults.set(key, faults)
    this.#found.delete(key)
    if (faults.blocked === before.blocked) return
    this.#setBits(key, before.blocked << PLANNED_SHIFT, false)
    this.#setBits(key, faults.blocked << PLANNED_SHIFT, true)
  }

  /** Whether all traffic from one member to another is dropped. */
  isCut(from: number, to: number): boolean {
    if (this.#groups !== undefined && this.#groups.get(from) !== this.#groups.get(to)) return from !== to
    return this.isBlocked(from, to, Blockade.cut)
  }

  isBlocked(from: number, to: number, bit: number): boolean {
    const bits = bit | (bit << PLANNED_SHIFT)
    return this.#blocked.size > 0 && ((this.#blocked.get(from * PAIR_FACTOR + to) ?? 0) & bits) !== 0
  }

  block(from: readonly SimNode[], to: readonly SimNode[], bit: number, on: boolean): void {
    for (const sender of from)
      for (const receiver of to)
        if (sender !== receiver) this.#setBits(sender.index * PAIR_FACTOR + receiver.index, bit, on)
  }

  /** Partitions the members into groups. Unlisted members form one further group. */
  partition(groups: readonly (readonly SimNode[])[]): void {
    this.#groups = new Map()
    for (const [group, nodes] of groups.entries()) for (const node of nodes) this.#groups.set(node.index, group)
  }

  /** Ends the partition and every cut, except those injected by a fault plan. */
  heal(): void {
    this.#groups = undefined
    for (const key of [...this.#blocked.keys()]) this.#setBits(key, Blockade.cut, false)
  }

  #setBits(key: number, bits: number, on: boolean): void {
    const before = this.#blocked.get(key) ?? 0
    const after = on ? before | bits : before & ~bits
    if (after === 0) this.#blocked.delete(key)
    else this.#blocked.set(key, after)
  }
}

export const listed = (ends: SimNode | readonly SimNode[]): readonly SimNode[] => ('index' in ends ? [ends] : ends)

function merge(rules: Map<number, Given<LinkOptions>>, key: number, options: Given<LinkOptions>): void {
  rules.set(key, { ...rules.get(key), ...options })
}

/** Combines a link with its faults, using the higher of each probability and adding the extra delay. */
function worse(link: Link, { loss, duplicate, reorder, extraMs }: LinkFaults): Link {
  return {
    ...link,
    loss: Math.max(link.loss, loss),
    duplicate: Math.max(link.duplicate, duplicate),
    reorder: Math.max(link.reorder, reorder),
    delay: extraMs === 0 ? link.delay : (random) => link.delay(random) + extraMs * (0.5 + random()),
  }
}

const isSame = (a: LinkFaults, b: LinkFaults): boolean =>
  (Object.keys(a) as (keyof LinkFaults)[]).every((name) => a[name] === b[name])

/** Returns a random delay, in milliseconds. */
export type DelayModel = (random: () => number) => number

/** A constant delay. */
export const fixed =
  (ms: number): DelayModel =>
  () =>
    ms

/** A delay distributed uniformly in [`fromMs`, `toMs`). */
export const uniform =
  (fromMs: number, toMs: number): DelayModel =>
  (random) =>
    fromMs + random() * (toMs - fromMs)

/** Number of intervals in the quantile table. The distribution is truncated by 1/2,048 at each end. */
const PIECES = 1024
/** The 99th percentile of the standard normal distribution. */
const Z99 = 2.3263478740408408
/** Quantile table entries are rounded, so that floating-point differences between engines do not change a trace. */
const ROUNDING = 2 ** 20

/**
 * A log-normal delay, as on real networks, defined by its median and 99th percentile (0.25 and 1 ms on a local
 * network). Interpolated from a table.
 */
export function logNormal({ medianMs, p99Ms }: { readonly medianMs: number; readonly p99Ms: number }): DelayModel {
  const sigma = Math.log(p99Ms / medianMs) / Z99
  const table = Float64Array.from({ length: PIECES + 1 }, (_, index) => {
    const share = Math.min(Math.max(index, 0.5), PIECES - 0.5) / PIECES
    return Math.round(medianMs * Math.exp(sigma * normalQuantile(share)) * ROUNDING) / ROUNDING
  })
  return (random) => {
    const place = random() * PIECES
    const index = Math.floor(place)
    const low = table[index]!
    return low + (table[index + 1]! - low) * (place - index)
  }
}

/** Inverse of the normal distribution, by Newton’s method; exact to about 1e-12. */
function normalQuantile(share: number): number {
  let z = 0
  for (let round = 0; round < 60; round++) {
    const step = (normalIntegral(z) - share) / (Math.exp((-z * z) / 2) / Math.sqrt(2 * Math.PI))
    z -= Math.max(-0.5, Math.min(0.5, step))
  }
  return z
}

/** The standard normal distribution function at `z`, computed with the series of Marsaglia (2004). */
function normalIntegral(z: number): number {
  let term = z
  let sum = z
  for (let power = 3; sum + term !== sum && power < 400; power += 2) {
    term *= (z * z) / power
    sum += term
  }
  return 0.5 + (sum * Math.exp((-z * z) / 2)) / Math.sqrt(2 * Math.PI)
}
