/** Token sources for an instance: random, spread-minimizing, or saved by the previous run. */
import { compareText } from '@hearsay/encoding/internal'
import { messageOf } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { tokenList } from '../instances/instance-desc.ts'
import { fail, object, show, tokens as tokensOf } from '../instances/json.ts'
import type { RingDesc } from '../instances/ring-desc.ts'
import { distance, RING_SIZE } from '../lookup/key-ranges.ts'

/** Generates tokens for an instance. */
export interface TokenGenerator {
  /** Returns at most `count` distinct tokens that are not in `taken`, sorted ascending. */
  generate(count: number, taken: TakenTokens): Uint32Array
  /**
   * Returns the instance that should have tokens before this one joins, if any. A lifecycler waits for it for a limited
   * time.
   */
  waitsFor?(ring: RingDesc): string | undefined
}

/** The tokens of other instances. */
export interface TakenTokens {
  has(token: number): boolean
}

/**
 * Generates random tokens. `random` must return uniformly distributed numbers in [0, 1) with at least 32 bits of
 * precision.
 */
export function randomTokens(random: () => number): TokenGenerator {
  return {
    generate(count, taken) {
      const drawn = new Set<number>()
      // The count is capped at half of all tokens, beyond which free ones would be hard to find.
      while (drawn.size < Math.min(count, 2 ** 31)) {
        const token = Math.floor(random() * 2 ** 32)
        if (!taken.has(token)) drawn.add(token)
      }
      return tokenList([...drawn])
    },
  }
}

/** Replaces the root of a max-heap and restores the heap order. */
function replaceHead(heap: Float64Array, length: number, number: number): void {
  let at = 0
  for (;;) {
    let child = 2 * at + 1
    if (child >= length) break
    let largest = heap[child]!
    if (child + 1 < length && heap[child + 1]! > largest) largest = heap[++child]!
    if (largest <= number) break
    heap[at] = largest
    at = child
  }
  heap[at] = number
}

/** Adds a number to a heap of `length` numbers. */
function push(heap: Float64Array, length: number, number: number): void {
  let at = length
  while (at > 0) {
    const parent = (at - 1) >>> 1
    if (heap[parent]! >= number) break
    heap[at] = heap[parent]!
    at = parent
  }
  heap[at] = number
}

/*
 * dskit's spread-minimizing tokens: each new instance splits the largest gaps of the instances that own the most keys,
 * until it has its share. Its tokens therefore depend only on its number, and are the same in every program.
 */

/** Number of spread-minimizing tokens per instance. */
export const SPREAD_TOKENS = 512
/**
 * Maximum number of zones with spread-minimizing tokens. A zone's tokens are congruent modulo this number, so zones
 * never share a token.
 * @limit
 */
export const MAX_SPREAD_ZONES = 8
/** Maximum number of instances per zone with spread-minimizing tokens. It equals the instance limit of a ring. */
export const MAX_SPREAD_INSTANCES = 131_072

/** The wrap-around point of the ring: the largest token that is a multiple of the maximum number of zones. */
const TOP = RING_SIZE - MAX_SPREAD_ZONES
/** Number of possible tokens in one zone. */
const PLACES = RING_SIZE / MAX_SPREAD_ZONES

/** The tokens of one zone's instances. */
export class SpreadTable {
  readonly #zone: number
  /** Per instance, a max-heap of its gaps packed by {@link packGap}, ordered by length and then by end token. */
  readonly #gaps: Float64Array[] = []
  /** A max-heap of the instances, ordered by owned keys and then by instance number. Each element packs both. */
  readonly #donors = new Float64Array(MAX_SPREAD_INSTANCES)

  /** `zone` is the zone's index, from 0 to 7. */
  constructor(zone: number) {
    this.#zone = zone
  }

  /**
   * The 512 tokens of an instance, ascending. Throws {@link RingError} TOKENS_IMPOSSIBLE beyond
   * {@link MAX_SPREAD_INSTANCES}.
   */
  tokensOf(instance: number): Uint32Array {
    if (!(Number.isInteger(instance) && instance >= 0 && instance < MAX_SPREAD_INSTANCES))
      throw new RingError(
        'TOKENS_IMPOSSIBLE',
        `spread-minimizing tokens require an instance number from 0 to ${MAX_SPREAD_INSTANCES - 1}, not ${instance}`,
      )
    while (this.#gaps.length <= instance) this.#addInstance()
    const gaps = this.#gaps[instance]!
    return tokenList(Uint32Array.from(gaps, (gap) => (gap % PLACES) * MAX_SPREAD_ZONES + this.#zone))
  }

  #addInstance(): void {
    const instance = this.#gaps.length
    const gaps = new Float64Array(SPREAD_TOKENS)
    const owned = instance === 0 ? this.#fillFirst(gaps) : this.#fillFromOthers(instance, gaps)
    // An array sorted in descending order is a valid max-heap.
    this.#gaps.push(gaps.sort().reverse())
    push(this.#donors, instance, (owned / MAX_SPREAD_ZONES) * MAX_SPREAD_INSTANCES + instance)
  }

  /** Spaces the first instance's tokens evenly. */
  #fillFirst(gaps: Float64Array): number {
    const length = RING_SIZE / SPREAD_TOKENS
    for (let at = 0; at < SPREAD_TOKENS; at++) gaps[at] = packGap(length, at * length)
    return RING_SIZE
  }

  /**
   * Splits the longest gaps of the instances that own the most keys. Returns the number of keys that the new instance
   * gets.
   */
  #fillFromOthers(instance: number, created: Float64Array): number {
    const donors = this.#donors
    const target = RING_SIZE / (instance + 1)
    const aside: number[] = []
    let donorCount = instance
    let got = 0
    for (let at = 0; at < SPREAD_TOKENS;) {
      const share = Math.floor((target - got) / (SPREAD_TOKENS - at))
      const step = share - (share % MAX_SPREAD_ZONES)
      if (donorCount === 0)
        throw new RingError('TOKENS_IMPOSSIBLE', `instance ${instance}: no token range is larger than ${step} keys`)
      const donor = donors[0]!
      const donated = this.#gaps[donor % MAX_SPREAD_INSTANCES]!
      const gap = donated[0]!
      const steps = Math.floor(gap / PLACES)
      const length = steps * MAX_SPREAD_ZONES
      if (length <= step) {
        // Skip this instance: it owns the most keys, but its token ranges are too small to split.
        aside.push(donor)
        donorCount--
        replaceHead(donors, donorCount, donors[donorCount]!)
        continue
      }
      const end = (gap - steps * PLACES) * MAX_SPREAD_ZONES + this.#zone
      const from = (end - length) >>> 0
      const token = placeToken(from, end, step)
      const left = distance(token, end)
      created[at++] = packGap(distance(from, token), token)
      replaceHead(donated, SPREAD_TOKENS, packGap(left, end))
      replaceHead(donors, donorCount, donor - ((length - left) / MAX_SPREAD_ZONES) * MAX_SPREAD_INSTANCES)
      got += length - left
    }
    for (const donor of aside) push(donors, donorCount++, donor)
    return got
  }
}

/**
 * Returns the token that takes `step` keys from the start of the gap between two tokens. On wrap-around it is 8 larger
 * than the sum, as in dskit. Throws {@link RingError} TOKENS_IMPOSSIBLE if there is no such token.
 */
export function placeToken(from: number, to: number, step: number): number {
  const isPossible =
    step >= MAX_SPREAD_ZONES &&
    step % MAX_SPREAD_ZONES === 0 &&
    from % MAX_SPREAD_ZONES === to % MAX_SPREAD_ZONES &&
    distance(from, to) > step
  if (!isPossible)
    throw new RingError(
      'TOKENS_IMPOSSIBLE',
      `cannot place a token that takes ${step} keys from the range between ${from} and ${to}`,
    )
  const room = (TOP - from) >>> 0
  return room < step ? step - room : (from + step) >>> 0
}

/**
 * Packs a gap's length and end token, both divided by the maximum number of zones, into one number for fast comparison.
 */
const packGap = (length: number, token: number): number => (length / MAX_SPREAD_ZONES) * PLACES + (token >>> 3)

const table = new SpreadTable(0)

/**
 * Returns a partition's 512 tokens, sorted ascending and derived from its id as in dskit. The tokens of all lower ids
 * are computed first, once per process. Throws `RingError` TOKENS_IMPOSSIBLE if the id is too large. The array is
 * shared: do not modify it.
 */
export const partitionTokens = (id: number): Uint32Array => table.tokensOf(id)

/** Options of spread-minimizing tokens. */
export interface SpreadMinimizingOptions {
  /**
   * Join instances in numeric order, so that keys are spread evenly during a rollout as well as after it. Default
   * false.
   */
  readonly joinInOrder?: boolean | undefined
}

/**
 * Creates dskit's spread-minimizing token generator for one instance. Its 512 tokens are derived from the number after
 * the last dash in the instance id and from the position of its zone in `zones`, which must have 1 to 8 entries. The
 * generator returns the smallest `count` tokens that are not taken. Throws {@link RingError} TOKENS_IMPOSSIBLE if the
 * id or zone is invalid.
 */
export function spreadMinimizingTokens(
  instanceId: string,
  zone: string,
  zones: readonly string[],
  { joinInOrder = false }: SpreadMinimizingOptions = {},
): TokenGenerator {
  if (zones.length < 1 || zones.length > MAX_SPREAD_ZONES)
    throw new RingError('TOKENS_IMPOSSIBLE', `zones: must have 1 to ${MAX_SPREAD_ZONES} entries, not ${zones.length}`)
  const zoneIndex = [...zones].sort(compareText).indexOf(zone)
  if (zoneIndex < 0) throw new RingError('TOKENS_IMPOSSIBLE', `zone ${show(zone)} is not one of the configured zones`)
  const index = instanceIndexOf(instanceId)
  if (index >= MAX_SPREAD_INSTANCES)
    throw new RingError(
      'TOKENS_IMPOSSIBLE',
      `${show(instanceId)}: the instance number must be below ${MAX_SPREAD_INSTANCES}`,
    )
  const predecessor = `${instanceId.replace(/\d+$/, '')}${index - 1}`
  let all: Uint32Array | undefined
  return {
    generate(count, taken) {
      all ??= new SpreadTable(zoneIndex).tokensOf(index)
      return all.filter((token) => !taken.has(token)).slice(0, Math.max(0, count))
    },
    waitsFor(ring) {
      if (!joinInOrder || index === 0) return undefined
      const before = ring.get(predecessor)
      return before === undefined || before.tokens.length === 0 ? predecessor : undefined
    },
  }
}

/**
 * Returns the number after the last dash of an instance id. Throws {@link RingError} TOKENS_IMPOSSIBLE if there is
 * none.
 */
export function instanceIndexOf(instanceId: string): number {
  const digits = /-(\d+)$/.exec(instanceId)?.[1]
  const index = Number(digits)
  if (digits === undefined || !Number.isSafeInteger(index))
    throw new RingError('TOKENS_IMPOSSIBLE', `unable to extract instance id from ${show(instanceId)}`)
  return index
}

/** Maximum size of a tokens file to read, enough for a million tokens. */
export const MAX_TOKENS_FILE_BYTES: number = 16 * 1024 * 1024

/** Persists an instance's tokens across restarts. */
export interface TokenStore {
  /** Returns the saved tokens sorted ascending, or `undefined` if there are none or they cannot be read. */
  load(): Promise<Uint32Array | undefined>
  save(tokens: Uint32Array): Promise<void>
  /** Deletes the saved tokens, so that the next start generates new ones. */
  remove(): Promise<void>
  /** @internal Like `load`, but falls back on the tokens that were last saved in this place under another id. */
  loadOfAnyId?(): Promise<SavedTokens | undefined>
  /** @internal The file in which an instance with `handover` remembers its data and its votes. */
  readonly record?: RecordStore | undefined
}

/** Where an instance with `handover` keeps its record. */
export interface RecordStore {
  load(): Promise<string | undefined>
  /** Resolves when the text is on the disk. */
  save(text: string): Promise<void>
}

/** The content of a tokens file. dskit's files have no instance id. */
export interface SavedTokens {
  readonly tokens: Uint32Array
  readonly instance?: unknown
}

/** Formats a tokens file in dskit's format, plus the instance id, which dskit ignores. */
export function formatTokensFile(instanceId: string, tokens: Uint32Array): string {
  return `${JSON.stringify({ tokens: Array.from(tokens), instance: instanceId })}\n`
}

/**
 * Parses a tokens file into sorted, unique tokens. Throws {@link RingError} TOKENS_FILE_DAMAGED if it is corrupt, or
 * TOKENS_FILE_FOREIGN if it belongs to another instance, since instances must not share tokens. dskit's files have no
 * instance id.
 */
export function parseTokensFile(instanceId: string, text: string): Uint32Array {
  const { instance, tokens } = parseTokensOfAnyId(instanceId, text)
  if (instance !== undefined && instance !== instanceId)
    throw new RingError(
      'TOKENS_FILE_FOREIGN',
      `the tokens file belongs to ${show(instance)}, not ${show(instanceId)}. Give each instance its own file, or delete it if that instance is gone`,
    )
  return tokens
}

/** Like {@link parseTokensFile}, but accepts the file of another instance. */
export function parseTokensOfAnyId(instanceId: string, text: string): SavedTokens {
  try {
    const file = object(JSON.parse(text), '$')
    if (file.tokens === undefined) fail('$.tokens', 'missing')
    return { tokens: tokenList(tokensOf(file.tokens, '$.tokens')), instance: file.instance }
  } catch (cause) {
    const why = messageOf(cause)
    throw new RingError('TOKENS_FILE_DAMAGED', `the tokens of ${show(instanceId)} cannot be read: ${why}`, { cause })
  }
}
