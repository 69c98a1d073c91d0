/** A node in a cluster of Serf agents: their events and queries, and the tags that they show. */
import type { Member, Memberlist, SpreadResult } from '@hearsay/membership'
import { demandListener } from '@hearsay/membership/internal'
import { ListenerList, type ProblemLogger } from '@hearsay/runtime'
import { messageOf } from '@hearsay/runtime/internal'
import { type Keyring, KeyringError, keyFingerprint } from '@hearsay/wire'
import type { UserEvent } from './messages.ts'
import type { KeyAnswer, KeyRequest } from './queries.ts'
import { type HeardQuery, Serf } from './serf.ts'
import { decodeTags, encodeTags, type Tags } from './tags.ts'

interface Settings {
  readonly tags?: Tags | undefined
  /** Whether received messages have to be encrypted. */
  readonly gossipVerifyIncoming: boolean
  readonly logger: ProblemLogger | undefined
}

/** What agents send. */
export interface SerfListeners {
  event: (event: UserEvent) => void
  query: (query: HeardQuery) => void
}

/** The Serf part of a node, under the profile `serf`. */
export interface SerfNode {
  /**
   * Sends a user event to all other members, as `serf event` does. `coalesce`: of several events of this name in a short time, agents may
   * deliver only the last; default true. Throws a `SerfError`, `EVENT_INVALID`, above the 512 bytes that agents send.
   */
  event(name: string, payload?: Uint8Array, options?: { readonly coalesce?: boolean | undefined }): void
  /** User events of others, once each, and queries (`serf query`) whose filters match this member; see `HeardQuery.respond`. */
  on<Type extends keyof SerfListeners>(type: Type, listener: SerfListeners[Type]): this
  off<Type extends keyof SerfListeners>(type: Type, listener: SerfListeners[Type]): this
  /** The tags of a member. */
  tagsOf(member: Pick<Member, 'meta'>): Tags
  /** How many messages of agents could not be read so far, by reason. */
  readonly drops: ReadonlyMap<string, number>
  /** Replaces all tags of this member; returns whether others have received them. Throws a `SerfError`, `TAGS_INVALID`, above 512 bytes. */
  updateTags(tags: Tags): Promise<SpreadResult>
}

/** Members with this protocol version of memberlist or a later one relay answers. */
const RELAY_PROTOCOL = 5

/** Connects Serf's layer with membership. */
export class SerfMember implements SerfNode {
  readonly #serf: Serf
  readonly #memberlist: Memberlist
  readonly #logger: ProblemLogger | undefined
  readonly #listeners = { event: new ListenerList<UserEvent>(), query: new ListenerList<HeardQuery>() }
  readonly #random: () => number
  #tags: Tags

  /** To be made before the memberlist starts. */
  constructor(memberlist: Memberlist, { tags = {}, gossipVerifyIncoming, logger }: Settings, random: () => number) {
    this.#random = random
    this.#memberlist = memberlist
    this.#tags = tags
    this.#logger = logger
    this.#serf = new Serf({
      name: memberlist.name,
      tags: () => this.#tags,
      send: (to, payload) => this.#send(to, payload),
      maxSentBytes: () => memberlist.maxPacketPayloadBytes,
      relays: (count, source) => this.#relays(count, source),
      onEvent: (event) => this.#call(this.#listeners.event, event),
      onQuery: (query) => this.#call(this.#listeners.query, query),
      onKeys: (request) => changeKeys(memberlist.keyring, gossipVerifyIncoming, request, logger),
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
    this.#listeners[type].remove(listener as never)
    return this
  }

  tagsOf(member: Pick<Member, 'meta'>): Tags {
    return decodeTags(member.meta)
  }

  get drops(): ReadonlyMap<string, number> {
    return this.#serf.drops
  }

  async updateTags(tags: Tags): Promise<SpreadResult> {
    const meta = encodeTags(tags)
    this.#tags = { ...tags }
    return this.#memberlist.updateMeta(meta)
  }

  /** Tells agents that this member is about to leave; resolves when they know. */
  announceLeave(): Promise<void> {
    return this.#serf.leave()
  }

  /** Random live members that know how to relay. */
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

  /** An answer that gets lost is only logged: the member that asked may ask again. */
  #send(to: string, payload: Uint8Array): void {
    this.#memberlist.send(to, payload, { reliable: false }).catch((error: Error) => {
      this.#logger?.debug('a query response could not be sent', { to, error: error.message })
    })
  }

  #call<T>(listeners: ListenerList<T>, event: T): void {
    for (const listener of listeners.all)
      try {
        listener(event)
      } catch (error) {
        this.#logger?.error('a Serf listener threw an error', {
          error: messageOf(error),
          code: 'HEARSAY_SERF_LISTENER_FAILED',
        })
      }
  }
}

/**
 * Changes the keys as `serf keys` asks every member to, since a member that missed it would be cut off. Refused without encryption, and where
 * messages need not be encrypted, since anybody could then ask for it.
 */
export function changeKeys(
  keyring: Keyring,
  isVerified: boolean,
  { action, key }: KeyRequest,
  logger: ProblemLogger | undefined,
): KeyAnswer {
  if (keyring.size === 0) return { problem: 'encryption is not enabled' }
  if (!isVerified)
    return { problem: 'this member accepts unencrypted messages, so its keys cannot be changed remotely' }
  if (action === 'list') return { keys: keyring.keys() }
  try {
    if (action === 'install') keyring.add(key)
    else keyring[action](key)
    logger?.info('an agent has changed the encryption keys', { action, key: keyFingerprint(key) })
    return {}
  } catch (error) {
    if (error instanceof KeyringError) return { problem: error.message }
    throw error
  }
}
