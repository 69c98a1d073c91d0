/**
 * The requests between the members of a sharded state. `docs/contributing/wire-formats.md` describes their sequence.
 */
import { holderError } from './errors.ts'

/** Keys are hashed into this many shards, which are the unit of ownership. */
export const SHARD_COUNT = 1024
/** Maximum length of a key of a sharded state, in UTF-16 code units. @limit */
export const MAX_KEY_LENGTH = 512
/** Maximum number of arguments in one call of a sharded state. @limit */
export const MAX_ARGUMENTS = 64
/** Maximum size of the result of a sharded state's method: that of a response, less its framing. @limit */
export const MAX_RESULT_BYTES = 20 * 1024 * 1024 - 64

/** Maximum size of one delivery of a handover, which is sent in pieces. The snapshots of one key may take half. */
export const MAX_DELIVERY_BYTES = 1024 * 1024 * 1024

/** Time without progress after which a leaving host gives up on a handover, or on its saves. */
export const HANDOVER_TIMEOUT_MS = 30_000

export type RequestKind =
  'call' | 'probe' | 'keys' | 'claim' | 'offer' | 'deliver' | 'piece' | 'status' | 'leaving' | 'table'

/** The method name of a call that unloads its key. No method of an application can have it. */
export const UNLOAD = 'then'
/** The method name of a call that deletes its key. */
export const DELETE = 'then delete'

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
 * otherwise 0. `args` is array-like, because arrays cannot carry `undefined`. `chain` is present if a callback has made
 * the call, and lists the invocations that count as awaiting it.
 */
export type CallBody = readonly [
  key: string,
  method: string,
  args: ArrayLike<unknown>,
  id: number,
  after: number,
  chain?: readonly string[],
]

/** A request that names the invocations which await one of the sender's calls. */
export type Probe = readonly [id: number, chain: readonly string[]]

/** The reply to a rejected call. The method did not run, so the call may be resent. */
export interface Refusal {
  readonly refused: 'moved' | 'order' | 'unclaimed' | 'minority' | 'unjoined' | 'full'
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
  /** The busy shards that the member keeps serving because they cannot move. */
  readonly kept: readonly number[]
  /** Whether the member has just started, and may not have found the cluster yet. */
  readonly isStarting?: boolean
}

/** A shard in a handover offer. `isHeld` is false for copies that the sender has kept from a failed handover. */
export type OfferedShard = readonly [index: number, isHeld: boolean, keys: readonly string[]]

/** A request that offers shards to their new owner. The reply lists the accepted shards. */
export interface Offer {
  readonly id: string
  readonly shards: readonly OfferedShard[]
  /** The time within which a save of the sender may still commit. */
  readonly unsettledMs?: number
}

/** The id of a copy's load, the time since its last load or save, and the number of methods run since the load. */
export type Lineage = readonly [origin: number, ageMs: number, callCount: number]

/** Why a copy has to be checked against the database, by increasing likelihood that it is stale. */
export const Doubt = {
  none: 0,
  /** Another host may have served the key: it has returned after a failure, or did not acknowledge a handover. */
  partition: 1,
  /** The copy's member was declared dead or paused for long enough, or the key had a second copy. */
  absence: 2,
} as const

/** The loads and saves of a `Copy`. */
export interface History {
  readonly revision: number
  /** Present if the copy has changes from a host without `save`. Its value has no meaning. */
  readonly unsavedMs?: number | undefined
  readonly doubt?: number | undefined
  readonly isLoadedAlone?: boolean | undefined
}

/** A key in a delivery. It has no snapshot if it no longer has a live copy. */
export type DeliveredKey =
  readonly [key: string] | readonly [key: string, snapshot: Uint8Array, lineage: Lineage, history: History]

/** A request that carries the snapshots of an accepted offer. The reply says whether the receiver accepted the keys. */
export interface Delivery extends Pick<Offer, 'unsettledMs'> {
  readonly id: string
  readonly keys: readonly DeliveredKey[]
}

/** A request with part of an encoded {@link Delivery}. Pieces are numbered throughout their handover. */
export type Piece = readonly [id: string, number: number, bytes: Uint8Array, isLast: boolean]

const isKey = (value: unknown): value is string =>
  typeof value === 'string' && value.length > 0 && value.length <= MAX_KEY_LENGTH
const isShard = (value: unknown): boolean =>
  Number.isInteger(value) && (value as number) >= 0 && (value as number) < SHARD_COUNT
const isString = (value: unknown): boolean => typeof value === 'string'
const isListOf = (value: unknown, test: (item: never) => boolean, maxLength = Number.POSITIVE_INFINITY): boolean =>
  Array.isArray(value) && value.length <= maxLength && (value as never[]).every(test)

export const isShardList = (value: unknown): value is readonly number[] => isListOf(value, isShard, SHARD_COUNT)

export const malformed = (what: string): Error => holderError('MALFORMED', `the ${what} is malformed`)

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
  const { id, shards, unsettledMs = 0 } = Object(body) as Offer
  const isOffered = (shard: OfferedShard): boolean =>
    Array.isArray(shard) &&
    isShard(shard[0]) &&
    typeof shard[1] === 'boolean' &&
    isListOf(shard[2], (key) => isKey(key) && shardOf(key) === shard[0])
  if (isKey(id) && isListOf(shards, isOffered, SHARD_COUNT) && Number.isFinite(unsettledMs)) return body as Offer
  throw malformed('offer')
}

export function parseDelivery(body: unknown): Delivery {
  const { id, keys, unsettledMs = 0 } = Object(body) as Delivery
  const isDelivered = (item: DeliveredKey): boolean =>
    Array.isArray(item) &&
    isKey(item[0]) &&
    (item.length === 1 ||
      (item[1] instanceof Uint8Array &&
        isListOf(item[2], Number.isFinite) &&
        item[2].length === 3 &&
        isHistory(item[3])))
  if (isKey(id) && isListOf(keys, isDelivered) && Number.isFinite(unsettledMs)) return body as Delivery
  throw malformed('delivery')
}

function isHistory(value: unknown): boolean {
  const { revision, unsavedMs = 0, doubt = 0 } = Object(value) as History
  return [revision, unsavedMs, doubt].every(Number.isFinite)
}

export function parsePiece(body: unknown): Piece {
  const [id, number, bytes] = Array.isArray(body) ? body : []
  if (isKey(id) && Number.isInteger(number) && bytes instanceof Uint8Array) return body as Piece
  throw malformed('piece')
}

export function parseProbe(body: unknown): Probe {
  const [id, chain] = Array.isArray(body) ? body : []
  if (Number.isInteger(id) && isListOf(chain, isString)) return body as Probe
  throw malformed('probe')
}

export function parseShard(body: unknown): number {
  if (isShard(body)) return body as number
  throw malformed('shard')
}

export function parseTransferId(body: unknown): string {
  if (isKey(body)) return body
  throw malformed('id of the handover')
}
