/** The requests between the members of a sharded state. `docs/protocol.md` describes their sequence. */
import { holderError } from './errors.ts'

/** Keys are hashed into this many shards, which are the unit of ownership. */
export const SHARD_COUNT = 1024
/** Maximum length of a key of a sharded state, in UTF-16 code units. */
export const MAX_KEY_LENGTH = 512
/** Maximum number of arguments in one call of a sharded state. */
export const MAX_ARGUMENTS = 64

/**
 * Time after which a handover gives up on a member that is alive but does not answer, or on a `save` that keeps
 * failing.
 */
export const HANDOVER_TIMEOUT_MS = 30_000

export type RequestKind = 'call' | 'claim' | 'offer' | 'deliver' | 'status' | 'leaving'

export const requestName = (name: string, kind: RequestKind): string => `sharding/${name}/${kind}`

/**
 * Returns the shard of a key. Uses FNV-1a with a final mixing step, since its low bits alone distribute similar keys
 * poorly.
 */
export function shardOf(key: string): number {
  let hash = 0x811c_9dc5
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x0100_0193)
  return Math.imul(hash ^ (hash >>> 15), 0x2c1b_3c6d) >>> 22
}

/**
 * The body of a call request. `after` is the id of the caller's previous call for the key if that is still in flight,
 * otherwise 0. `args` is array-like, because arrays cannot carry `undefined`. `chain` lists the invocations that led to
 * this call.
 */
export type CallBody = readonly [
  key: string,
  method: string,
  args: ArrayLike<unknown>,
  id: number,
  after: number,
  chain?: readonly string[],
]

/** The reply to a rejected call. The method did not run, so the call may be resent. */
export interface Refusal {
  readonly refused: 'moved' | 'order' | 'unclaimed' | 'minority' | 'unjoined'
  /** The member to which the shard was handed over. */
  readonly to?: string | undefined
}

/** A result, which is absent if `undefined`; an encoded result; or a refusal. */
export type CallReply = readonly [result?: unknown] | Uint8Array | Refusal

/** A request that checks whether a member is using any of these shards. */
export interface Claim {
  readonly shards: readonly number[]
  /** The live members in the requester's view. */
  readonly members: readonly string[]
  /** Shards that have changed after this value of the receiver's `version` count as busy. */
  readonly since?: number | undefined
}

export interface ClaimReply {
  readonly busy: readonly number[]
  readonly bootId: string
  readonly version: number
  /** Whether the member is a host that is not leaving, even if the ring does not show that yet. */
  readonly isHost: boolean
}

/** A shard in a handover offer. `isHeld` is false for copies that the sender has kept from a failed handover. */
export type OfferedShard = readonly [index: number, isHeld: boolean, keys: readonly string[]]

/** A request that offers shards to their new owner. The reply lists the accepted shards. */
export interface Offer {
  readonly id: string
  readonly shards: readonly OfferedShard[]
}

/** The history of a copy: the id of its load, the time since that load, and the number of methods run since. */
export type Lineage = readonly [origin: number, ageMs: number, callCount: number]

/** A key in a delivery. It has no snapshot if it no longer has a live copy. */
export type DeliveredKey = readonly [key: string] | readonly [key: string, snapshot: Uint8Array, lineage: Lineage]

/** A request that carries the snapshots of an accepted offer. The reply says whether the receiver accepted the keys. */
export interface Delivery {
  readonly id: string
  readonly keys: readonly DeliveredKey[]
}

const isKey = (value: unknown): value is string =>
  typeof value === 'string' && value.length > 0 && value.length <= MAX_KEY_LENGTH
const isShard = (value: unknown): boolean =>
  Number.isInteger(value) && (value as number) >= 0 && (value as number) < SHARD_COUNT
const isString = (value: unknown): boolean => typeof value === 'string'
const isListOf = (value: unknown, test: (item: never) => boolean, maxLength = Number.POSITIVE_INFINITY): boolean =>
  Array.isArray(value) && value.length <= maxLength && (value as never[]).every(test)

export const isShardList = (value: unknown): value is readonly number[] => isListOf(value, isShard, SHARD_COUNT)

const malformed = (what: string): Error => holderError('MALFORMED', `the ${what} is malformed`)

export function parseCall(body: unknown): CallBody {
  const [key, method, args, id, after, chain] = Array.isArray(body) ? body : []
  const hasArguments = typeof args === 'object' && args?.length >= 0 && args.length <= MAX_ARGUMENTS
  const hasIds = Number.isInteger(id) && Number.isInteger(after)
  if (isKey(key) && isString(method) && hasArguments && hasIds && (chain === undefined || isListOf(chain, isString)))
    return body as CallBody
  throw malformed('call')
}

export function parseClaim(body: unknown): Claim {
  const { shards, members, since = 0 } = Object(body) as Claim
  if (isShardList(shards) && isListOf(members, isString) && Number.isInteger(since)) return body as Claim
  throw malformed('claim')
}

export function parseOffer(body: unknown): Offer {
  const { id, shards } = Object(body) as Offer
  const isOffered = (shard: OfferedShard): boolean =>
    Array.isArray(shard) &&
    isShard(shard[0]) &&
    typeof shard[1] === 'boolean' &&
    isListOf(shard[2], (key) => isKey(key) && shardOf(key) === shard[0])
  if (isKey(id) && isListOf(shards, isOffered, SHARD_COUNT)) return body as Offer
  throw malformed('offer')
}

export function parseDelivery(body: unknown): Delivery {
  const { id, keys } = Object(body) as Delivery
  const isDelivered = (item: DeliveredKey): boolean =>
    Array.isArray(item) &&
    isKey(item[0]) &&
    (item.length === 1 || (item[1] instanceof Uint8Array && isListOf(item[2], Number.isFinite) && item[2].length === 3))
  if (isKey(id) && isListOf(keys, isDelivered)) return body as Delivery
  throw malformed('delivery')
}

export function parseTransferId(body: unknown): string {
  if (isKey(body)) return body
  throw malformed('id of the handover')
}
