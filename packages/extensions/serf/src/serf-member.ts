/** Integrates a node into a cluster of Serf agents, with user events, queries and tags. */
import type { Member, Memberlist, SpreadResult } from '@hearsay/membership'
import { demandListener, whileOthersListen } from '@hearsay/membership/internal'
import type { ProblemLogger } from '@hearsay/runtime'
import { cancellable, guarded, ListenerList, messageOf } from '@hearsay/runtime/internal'
import { type Keyring, KeyringError } from '@hearsay/wire'
import { keyFingerprint } from '@hearsay/wire/internal'
import type { UserEvent } from './messages.ts'
import type { KeyAnswer, KeyRequest } from './queries.ts'
import { type ReceivedQuery, Serf } from './serf.ts'
import { decodeTags, encodeTags, type Tags } from './tags.ts'

/** How long to broadcast the leave intent before leaving the memberlist. */
const LEAVE_TIMEOUT_MS = 5000

interface Settings {
  readonly tags?: Tags | undefined
  /** Whether received messages have to be encrypted. */
  readonly gossipVerifyIncoming: boolean
  readonly logger: ProblemLogger | undefined
}

/** Listener signatures for the events and queries that Serf agents send. */
export interface SerfListeners {
  event: (event: UserEvent) => void
  query: (query: ReceivedQuery) => void
}

/** A node's Serf API, available under the `serf` profile. */
export interface SerfNode {
  /**
   * Sends a user event to all other members, like `serf event`. With `coalesce` (default true), agents may deliver only
   * the last of several events with the same name that arrive close together. Throws a `SerfError` with `EVENT_INVALID`
   * if the event exceeds Serf's limit of 512 bytes.
   */
  event(name: string, payload?: Uint8Array, options?: { readonly coalesce?: boolean | undefined }): void
  /**
   * Adds a listener for other members' user events, each delivered once, or for queries (`serf query`) whose filters
   * match this member. See `ReceivedQuery.respond`.
   */
  on<Type extends keyof SerfListeners>(type: Type, listener: SerfListeners[Type]): this
  off<Type extends keyof SerfListeners>(type: Type, listener: SerfListeners[Type]): this
  /** Decodes a member's tags from its metadata. */
  tagsOf(member: Pick<Member, 'meta'>): Tags
  /** The number of messages from agents that could not be decoded, by reason. */
  readonly drops: ReadonlyMap<string, number>
  /**
   * Replaces all of this member's tags, and reports whether the change was gossiped. Throws a `SerfError` with
   * `TAGS_INVALID` if they exceed 512 bytes.
   */
  updateTags(tags: Tags): Promise<SpreadResult>
}

/** The minimum memberlist protocol version of a member that can relay query responses. */
const RELAY_PROTOCOL = 5

/** Applies a change to the keys. Returns the reason if it is refused. */
type KeyEditor = (change: (keyring: Keyring) => void) => string | undefined

/** Connects Serf's layer with membership. */
export class SerfMember implements SerfNode {
  readonly #serf: Serf
  readonly #memberlist: Memberlist
  readonly #logger: ProblemLogger | undefined
  readonly #listeners = { event: new ListenerList<UserEvent>(), query: new ListenerList<ReceivedQuery>() }
  readonly #random: () => number
  #tags: Tags
  /** @internal Set by the daemon, which saves the changes of `serf keys` in its key file. */
  editKeys: KeyEditor | undefined

  /** Must be constructed before the memberlist starts. */
  constructor(memberlist: Memberlist, { tags = {}, gossipVerifyIncoming, logger }: Settings, random: () => number) {
    this.#random = random
    this.#memberlist = memberlist
    this.#tags = tags
    this.#logger = logger
    // Agents treat a member that leaves without an intent as failed.
    memberlist.parts.serf = {
      leave: (limit) => whileOthersListen(memberlist, limit, LEAVE_TIMEOUT_MS, () => this.#serf.leave()),
    }
    this.#serf = new Serf({
      name: memberlist.name,
      tags: () => this.#tags,
      send: (to, payload) => this.#send(to, payload),
      maxSentBytes: () => memberlist.maxPacketPayloadBytes,
      relays: (count, source) => this.#relays(count, source),
      onEvent: (event) => this.#call(this.#listeners.event, event),
      onQuery: (query) => this.#call(this.#listeners.query, query),
      onKeys: (request) => changeKeys(memberlist.keyring, gossipVerifyIncoming, request, logger, this.editKeys),
    })
    memberlist.use(this.#serf.delegate())
  }

  event(name: string, payload?: Uint8Array, options?: { readonly coalesce?: boolean | undefined }): void {
    this.#serf.event(name, payload, options)
  }

  on<Type extends keyof SerfListeners>(type: Type, listener: SerfListeners[Type]): this {
    demandListener(listener, type, Object.keys(this.#listeners))
    this.#listeners[type].add(listener as never)
    return this
  }

  off<Type extends keyof SerfListeners>(type: Type, listener: SerfListeners[Type]): this {
    demandListener(listener, type, Object.keys(this.#listeners))
    this.#listeners[type].remove(listener as never)
    return this
  }

  tagsOf(member: Pick<Member, 'meta'>): Tags {
    return decodeTags(member.meta)
  }

  get drops(): ReadonlyMap<string, number> {
    return this.#serf.drops
  }

  updateTags(tags: Tags): Promise<SpreadResult> {
    return cancellable(undefined, async () => {
      const meta = encodeTags(tags)
      this.#tags = { ...tags }
      return this.#memberlist.updateMeta(meta)
    })
  }

  /** Picks random live members that support relaying. */
  #relays(count: number, source: string): readonly string[] {
    const able = this.#memberlist
      .members()
      .filter(
        ({ name, status, isSelf, versions }) =>
          status === 'alive' && !isSelf && name !== source && (versions?.protocolMax ?? 0) >= RELAY_PROTOCOL,
      )
      .map(({ name }) => name)
    if (able.length < count) return []
    return Array.from({ length: count }, () => able.splice(Math.floor(this.#random() * able.length), 1)[0]!)
  }

  /** Sends a query response. A failure is only logged, because the sender can repeat the query. */
  #send(to: string, payload: Uint8Array): void {
    this.#memberlist.send(to, payload, { reliable: false }).catch((error: Error) => {
      this.#logger?.debug('a query response could not be sent', { to, error: error.message })
    })
  }

  #call<T>(listeners: ListenerList<T>, event: T): void {
    for (const listener of listeners.all)
      guarded(
        () => listener(event),
        (error) =>
          this.#logger?.error('a Serf listener threw an error', {
            error: messageOf(error),
            code: 'HEARSAY_SERF_LISTENER_FAILED',
          }),
      )
  }
}

/**
 * Applies a `serf keys` request, because a member that missed a key change would be partitioned. The request is
 * rejected if encryption is disabled or unencrypted messages are accepted, because it would then be unauthenticated.
 */
export function changeKeys(
  keyring: Keyring,
  isVerified: boolean,
  { action, key }: KeyRequest,
  logger: ProblemLogger | undefined,
  editKeys: KeyEditor = (change) => void change(keyring),
): KeyAnswer {
  if (keyring.size === 0) return { problem: 'encryption is not enabled' }
  if (!isVerified)
    return { problem: 'this member accepts unencrypted messages, so its keys cannot be changed remotely' }
  if (action === 'list') return { keys: keyring.keys() }
  try {
    const problem = editKeys((keys) => keys[action === 'install' ? 'add' : action](key))
    if (problem !== undefined) return { problem }
    logger?.info('an agent has changed the encryption keys', { action, key: keyFingerprint(key) })
    return {}
  } catch (error) {
    if (error instanceof KeyringError) return { problem: error.message }
    throw error
  }
}
