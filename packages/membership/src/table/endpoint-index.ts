/** The address column of the member table, and the index that finds a row by endpoint. */

import { invariant } from '@hearsay/runtime/internal'
import { formatAddress } from '@hearsay/wire'
import { capacityFor, grown } from './column-growth.ts'

const NONE = -1

const INITIAL_HEADS = 64
/**
 * Records examined in one hash lookup, which bounds the cost of a packet. A chain is longer only when many names claim
 * one endpoint; records beyond the limit are treated as unknown.
 */
export const MAX_CHAIN_STEPS = 128

/** Finds records by endpoint, without a string for each. Several records may have the same endpoint. */
export class EndpointIndex {
  readonly #hashOf: (index: number) => number
  /** The first index of each chain. The length is a power of two. */
  #heads = new Int32Array(INITIAL_HEADS).fill(NONE)
  /** Doubly linked chain pointers, by record index. */
  #next = new Int32Array(0)
  #previous = new Int32Array(0)
  // Invariant: `#count` is the number of chained entries, and at most the number of chains.
  #count = 0

  /** `hashOf` returns the hash of a record's current endpoint. */
  constructor(hashOf: (index: number) => number) {
    this.#hashOf = hashOf
  }

  /** Adds a record. Its index must not be in use. */
  add(index: number): void {
    if (index >= this.#next.length) this.#widen(capacityFor(index))
    if (++this.#count > this.#heads.length) this.#grow()
    this.#link(index)
  }

  /** Removes a record, which must still have the endpoint that it was added with. */
  remove(index: number): void {
    this.#unlink(index)
    this.#count--
  }

  /**
   * Returns the first matching record with this hash within {@link MAX_CHAIN_STEPS} steps, or -1. A match moves to the
   * front of its chain.
   */
  find(hash: number, matches: (index: number) => boolean): number {
    let index = this.#heads[hash & (this.#heads.length - 1)]!
    for (let steps = 0; index !== NONE && steps < MAX_CHAIN_STEPS; steps++, index = this.#next[index]!) {
      if (!matches(index)) continue
      if (steps > 0) {
        this.#unlink(index)
        this.#link(index)
      }
      return index
    }
    return NONE
  }

  /** @internal */
  assertInvariants(recordCount: number): void {
    invariant(this.#count === recordCount, 'the endpoint index has one entry for each record')
  }

  #link(index: number): void {
    const chain = this.#hashOf(index) & (this.#heads.length - 1)
    const first = this.#heads[chain]!
    this.#next[index] = first
    this.#previous[index] = NONE
    if (first !== NONE) this.#previous[first] = index
    this.#heads[chain] = index
  }

  #unlink(index: number): void {
    const next = this.#next[index]!
    const previous = this.#previous[index]!
    if (next !== NONE) this.#previous[next] = previous
    if (previous !== NONE) this.#next[previous] = next
    else this.#heads[this.#hashOf(index) & (this.#heads.length - 1)] = next
  }

  /** Doubles the number of chains. Each chain is relinked from its tail, which preserves the order. */
  #grow(): void {
    const old = this.#heads
    this.#heads = new Int32Array(old.length * 2).fill(NONE)
    for (const first of old) {
      let last = NONE
      for (let index = first; index !== NONE; index = this.#next[index]!) last = index
      for (let index = last; index !== NONE;) {
        const previous = this.#previous[index]!
        this.#link(index)
        index = previous
      }
    }
  }

  #widen(capacity: number): void {
    this.#next = grown(this.#next, new Int32Array(capacity))
    this.#previous = grown(this.#previous, new Int32Array(capacity))
  }
}

const SHORT_BYTES = 4
const LONG_BYTES = 16
/** Length of the prefix of an IPv4 address that is mapped into IPv6. */
const MAPPED_PREFIX_BYTES = 12

/** Addresses by index, exactly as received. Most have 4 bytes; longer ones have an array of their own. */
export class AddressColumn {
  #lengths: Uint8Array = new Uint8Array(0)
  #short: Uint8Array = new Uint8Array(0)
  /** Storage for 16-byte addresses. Not allocated while all addresses have 4 bytes. */
  #long: Uint8Array = new Uint8Array(0)

  /** Grows the storage to hold indices below `capacity`. */
  resize(capacity: number): void {
    this.#lengths = grown(this.#lengths, new Uint8Array(capacity))
    this.#short = grown(this.#short, new Uint8Array(capacity * SHORT_BYTES))
    if (this.#long.length > 0) this.#long = grown(this.#long, new Uint8Array(capacity * LONG_BYTES))
  }

  /** Returns a view of the address, valid until the next `set`. */
  get(index: number): Uint8Array {
    const start = this.#startOf(index)
    return this.#bytesOf(index).subarray(start, start + this.#lengths[index]!)
  }

  set(index: number, address: Uint8Array): void {
    const isLong = address.length !== SHORT_BYTES
    if (isLong && this.#long.length === 0) this.#long = new Uint8Array(this.#lengths.length * LONG_BYTES)
    this.#lengths[index] = address.length
    this.#bytesOf(index).set(address, this.#startOf(index))
  }

  /** Formats `ip:port` like `formatAddress`, with a fast path for 4-byte addresses. */
  endpoint(index: number, port: number): string {
    if (this.#lengths[index] !== SHORT_BYTES) return formatAddress(this.get(index), port)
    const short = this.#short
    const at = index * SHORT_BYTES
    return `${short[at]}.${short[at + 1]}.${short[at + 2]}.${short[at + 3]}:${port}`
  }

  /** Whether the addresses are equal. An IPv4 address mapped into IPv6 equals the IPv4 address. */
  has(index: number, address: Uint8Array): boolean {
    if (this.#lengths[index] !== SHORT_BYTES || address.length !== SHORT_BYTES)
      return this.#hasInSomeForm(index, address)
    const short = this.#short
    const at = index * SHORT_BYTES
    return (
      short[at] === address[0] &&
      short[at + 1] === address[1] &&
      short[at + 2] === address[2] &&
      short[at + 3] === address[3]
    )
  }

  #hasInSomeForm(index: number, address: Uint8Array): boolean {
    const length = this.#lengths[index]!
    const bytes = this.#bytesOf(index)
    const start = this.#startOf(index)
    const skipOurs = mappedPrefix(bytes, start, length)
    const skipTheirs = mappedPrefix(address, 0, address.length)
    if (length - skipOurs !== address.length - skipTheirs) return false
    for (let at = length - skipOurs - 1; at >= 0; at--)
      if (bytes[start + skipOurs + at] !== address[skipTheirs + at]) return false
    return true
  }

  hash(index: number, port: number): number {
    const start = this.#startOf(index)
    return hashBytes(this.#bytesOf(index), start, start + this.#lengths[index]!, port)
  }

  #bytesOf(index: number): Uint8Array {
    return this.#lengths[index] === SHORT_BYTES ? this.#short : this.#long
  }

  #startOf(index: number): number {
    return index * (this.#lengths[index] === SHORT_BYTES ? SHORT_BYTES : LONG_BYTES)
  }
}

/** 32-bit hash of an endpoint, the same for all forms of an address. */
export const hashEndpoint = (address: Uint8Array, port: number): number => hashBytes(address, 0, address.length, port)

/** FNV-1a over the canonical address and the port. */
export function hashBytes(bytes: Uint8Array, start: number, end: number, port: number): number {
  let hash = 0x811c9dc5
  for (let at = start + mappedPrefix(bytes, start, end - start); at < end; at++)
    hash = Math.imul(hash ^ bytes[at]!, 0x01000193)
  hash = Math.imul(hash ^ (port & 0xff), 0x01000193)
  return Math.imul(hash ^ (port >>> 8), 0x01000193) >>> 0
}

/** Returns the length of the IPv4-mapped IPv6 prefix, or 0 if the address has none. */
function mappedPrefix(bytes: Uint8Array, start: number, length: number): number {
  if (length !== LONG_BYTES || bytes[start + 10] !== 0xff || bytes[start + 11] !== 0xff) return 0
  for (let at = 0; at < 10; at++) if (bytes[start + at] !== 0) return 0
  return MAPPED_PREFIX_BYTES
}
