/** Finds a row of the member table by name. */
import { grown } from './column-growth.ts'

const NONE = -1
const INITIAL_CHAINS = 64
/** Number of trailing code units of a name that are hashed initially. Most names differ at the end. */
const INITIAL_REACH = 8
/** Chain length above which more code units of each name are hashed. */
const CROWDED_CHAIN = 16
/** Number of hash keys: one per code unit of the longest valid member name, plus one. */
export const NAME_KEYS = 256

/**
 * Maps record indices to names and back, in half the memory of an array and a `Map`. It is a chained hash table with a
 * multilinear hash: each position in a name has a secret key, so that an attacker cannot construct colliding names
 * (Dietzfelbinger 1996, for up to 2^17 chains). It hashes only as much of each name as is needed to keep the chains
 * short.
 */
export class NameIndex {
  readonly #keys: Int32Array
  /** Parallel arrays by record index: the name, its hash, and the next index in the hash chain. */
  #names: string[] = []
  #hashes = new Int32Array(0)
  #next = new Int32Array(0)
  /** The first index of each chain. The length is a power of two; the high bits of a hash choose the chain. */
  #heads = new Int32Array(INITIAL_CHAINS).fill(NONE)
  #shift = 32 - Math.log2(INITIAL_CHAINS)
  #reach = INITIAL_REACH
  // Invariant: `#size` is the number of chained entries, and at most the number of chains.
  #size = 0

  /** `keys` must contain {@link NAME_KEYS} random 32-bit values. */
  constructor(keys: Int32Array) {
    this.#keys = keys
  }

  get size(): number {
    return this.#size
  }

  /** Returns the length of the chain that contains `index`, which must be in use. */
  chainLength(index: number): number {
    let length = 0
    for (let at = this.#heads[this.#hashes[index]! >>> this.#shift]!; at !== NONE; at = this.#next[at]!) length++
    return length
  }

  /** Grows the storage to hold indices below `capacity`. */
  resize(capacity: number): void {
    // Allocate the exact size, because automatic array growth over-allocates by up to 50%.
    const names = new Array<string>(capacity).fill('')
    for (let index = 0; index < this.#names.length; index++) names[index] = this.#names[index]!
    this.#names = names
    this.#hashes = grown(this.#hashes, new Int32Array(capacity))
    this.#next = grown(this.#next, new Int32Array(capacity))
  }

  get(index: number): string {
    return this.#names[index]!
  }

  /** The index of the record with this name, or -1. */
  find(name: string): number {
    const hash = this.#hash(name)
    let index = this.#heads[hash >>> this.#shift]!
    while (index !== NONE && (this.#hashes[index] !== hash || this.#names[index] !== name)) index = this.#next[index]!
    return index
  }

  /** Adds a name. Neither the index nor the name may already be in use. */
  add(index: number, name: string): void {
    if (++this.#size > this.#heads.length) this.#relink(this.#heads.length * 2)
    this.#names[index] = name
    this.#hashes[index] = this.#hash(name)
    this.#link(index)
    while (this.#reach < NAME_KEYS - 1 && this.chainLength(index) > CROWDED_CHAIN) {
      this.#reach = Math.min(this.#reach * 2, NAME_KEYS - 1)
      this.#relink(this.#heads.length, true)
    }
  }

  /** Removes the name at an index, which must be in use. */
  remove(index: number): void {
    const chain = this.#hashes[index]! >>> this.#shift
    const next = this.#next[index]!
    let before = this.#heads[chain]!
    if (before === index) this.#heads[chain] = next
    else {
      while (this.#next[before] !== index) before = this.#next[before]!
      this.#next[before] = next
    }
    this.#names[index] = ''
    this.#size--
  }

  #hash(name: string): number {
    const keys = this.#keys
    const { length } = name
    const count = Math.min(length, this.#reach)
    let hash = keys[0]!
    // Adding 1 distinguishes names that differ only in leading NUL characters.
    for (let key = 1; key <= count; key++) hash = (hash + Math.imul(keys[key]!, name.charCodeAt(length - key) + 1)) | 0
    return hash
  }

  #link(index: number): void {
    const chain = this.#hashes[index]! >>> this.#shift
    this.#next[index] = this.#heads[chain]!
    this.#heads[chain] = index
  }

  /** Rebuilds the hash table with the given number of chains. */
  #relink(chains: number, isHashNew = false): void {
    const old = this.#heads
    this.#heads = new Int32Array(chains).fill(NONE)
    this.#shift = 32 - Math.log2(chains)
    for (const first of old)
      for (let index = first; index !== NONE;) {
        const next = this.#next[index]!
        if (isHashNew) this.#hashes[index] = this.#hash(this.#names[index]!)
        this.#link(index)
        index = next
      }
  }
}
