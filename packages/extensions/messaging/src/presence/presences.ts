/**
 * The presence service of one member. It connects the local entries, their replication and the merged view to
 * membership and messaging.
 */
import { wellFormed } from '@hearsay/encoding/internal'
import type { MemberEvent, Memberlist } from '@hearsay/membership'
import { type ProblemLogger, ThrottledLogger } from '@hearsay/runtime'
import { abortSignal, assertOptions, type PresenceActivity, shown } from '@hearsay/runtime/internal'
import type { MessagingCore } from '../calls/core.ts'
import { invalidArgument, MessagingError } from '../errors.ts'
import type { MessagingSystem } from '../system.ts'
import { largest } from '../telemetry/largest.ts'
import type { Body } from '../wire/bodies.ts'
import { decodeBody, encodeBody } from '../wire/bodies.ts'
import { Format } from '../wire/frames.ts'
import { isTextWithin, MAX_PRESENCE_KEY_BYTES, MAX_PRESENCE_NAME_BYTES } from './limits.ts'
import type { PresenceLink } from './link.ts'
import { OwnEntries } from './own-entries.ts'
import { Receivers } from './receivers.ts'
import type { Entry } from './room.ts'
import { Senders } from './senders.ts'
import type { Presence, PresenceHandle } from './types.ts'
import { decodeMeta, encodeMeta } from './updates.ts'
import { View } from './view.ts'

/** The body format that identifies a presence system request. Its content is MessagePack. */
export const PRESENCE_FORMAT = 16

export interface PresencesHost {
  readonly memberlist: Memberlist
  readonly messaging: MessagingCore
  readonly system: MessagingSystem
  readonly logger: ProblemLogger | undefined
  /** Distinguishes the processes that use the same member name. */
  readonly run: string
}

export class Presences {
  readonly #host: PresencesHost
  readonly #live = new Set<string>()
  readonly #stop = new AbortController()
  readonly #view = new View()
  readonly #own = new OwnEntries()
  readonly #senders: Senders
  readonly #receivers: Receivers
  /** Whether another member has sent an update. A cluster that does not use presence sends no requests for it. */
  #hasReceived = false
  #isClosed = false

  constructor(host: PresencesHost) {
    const { memberlist, messaging, system, logger, run } = host
    const log = new ThrottledLogger(system, logger)
    const link: PresenceLink = {
      system,
      live: this.#live,
      stopped: this.#stop.signal,
      ask: (member, message) => this.#request(member, message),
      warn: (member, reason) =>
        log.warn(member, 'presence entries cannot be replicated between this member and another one', {
          member,
          reason,
          code: 'HEARSAY_PRESENCE_NOT_REPLICATED',
        }),
    }
    this.#host = host
    this.#senders = new Senders(link, this.#own, run)
    this.#receivers = new Receivers(link, this.#view)
    memberlist.on('member', (event) => this.#memberChanged(event))
    messaging.handleSystem((body, { from }) => encodeBody(this.#answer(from, body)), PRESENCE_FORMAT)
  }

  /** Returns a stateless handle, so a name without entries or watchers uses no memory. */
  get<Meta>(givenName: string): Presence<Meta> {
    const name = validText('name of a presence', givenName, MAX_PRESENCE_NAME_BYTES)
    const view = this.#view
    const presence: Presence = {
      name,
      get size(): number {
        return view.room(name)?.size ?? 0
      },
      track: (key, meta, extra?: unknown) => {
        // `keys.map(presence.track)` passes the array.
        if (extra !== undefined && !Array.isArray(extra))
          throw invalidArgument(
            'presence.track() takes no options: an entry lasts until untrack(), or until its member is gone',
          )
        return this.#track(name, key, meta)
      },
      list: () => view.room(name)?.list() ?? new Map(),
      get: (key) => {
        const wanted = lookupKey(key)
        return view.room(name)?.get(wanted)
      },
      has: (key) => {
        const wanted = lookupKey(key)
        return (view.room(name)?.count(wanted) ?? 0) > 0
      },
      watch: (options = {}) => {
        assertOptions(options, { signal: abortSignal }, invalidArgument)
        return view.watch(name, options.signal)
      },
    }
    return presence as Presence<Meta>
  }

  activity(maxRows: number): PresenceActivity | undefined {
    const { rooms } = this.#view
    if (rooms.size === 0 && this.#own.lastId === 0) return undefined
    const found = largest(rooms, maxRows, (left, right) => left.size - right.size)
    const rows = found.map(([name, { size }]) => ({ name, keys: size }))
    return { count: rooms.size, rows, localEntries: this.#own.size }
  }

  /**
   * Handles a member's announcement. Returns whether this member has presence entries, and sends them now if the other
   * one lacks them.
   */
  announced(member: string): boolean {
    const hasEntries = this.#own.size > 0 && !this.#stop.signal.aborted
    if (hasEntries) this.#senders.verify(member)
    return hasEntries
  }

  /** The other members whose entries this one holds. */
  owners(): string[] {
    return Array.from(this.#live).filter((member) => this.#receivers.has(member))
  }

  /** Resolves when the entries of `owners` are in the view, or after a bounded wait. */
  whenComplete(owners: readonly string[], signal: AbortSignal | undefined): Promise<void> {
    return this.#receivers.whenComplete(owners, signal)
  }

  /** Called when a connection to a member opens. The member may have restarted, so both replicas are verified. */
  connected(member: string): void {
    if (this.#own.size > 0) this.#senders.verify(member)
    if (this.#receivers.has(member)) this.#host.system.afterIo(() => void this.#receivers.check(member))
  }

  /**
   * Stops sending updates, so that leaving does not wait for presence. Other members remove the entries when they
   * receive the leave message.
   */
  stop(): void {
    this.#stop.abort()
  }

  close(): void {
    this.#isClosed = true
    this.stop()
    this.#live.clear()
    this.#receivers.close()
    this.#view.close()
  }

  #track(name: string, givenKey: string, meta: unknown): PresenceHandle {
    const key = validText('key of a presence entry', givenKey, MAX_PRESENCE_KEY_BYTES)
    const bytes = encodeMeta(meta)
    if (this.#isClosed) throw new MessagingError('CLOSED', 'this member was closed')
    const id = this.#own.add(name, key, bytes)
    const member = this.#host.memberlist.name
    let entry: Entry | undefined = { name, key, member, meta: decodeMeta(bytes) }
    this.#replace(undefined, entry)
    const update = (nextMeta: unknown): void => {
      const nextBytes = encodeMeta(nextMeta)
      if (entry === undefined || this.#isClosed || !this.#own.update(id, nextBytes)) return
      const previous = entry
      entry = { name, key, member, meta: decodeMeta(nextBytes) }
      this.#replace(previous, entry)
    }
    const untrack = (): void => {
      if (entry === undefined || this.#isClosed) return
      this.#own.remove(id)
      this.#replace(entry, undefined)
      entry = undefined
    }
    return { update, untrack, [Symbol.dispose]: untrack }
  }

  #replace(previous: Entry | undefined, next: Entry | undefined): void {
    if (next) this.#view.add(next)
    if (previous) this.#view.remove(previous)
    this.#view.flush()
    this.#senders.schedule()
  }

  #memberChanged({ type, member: { name, isSelf } }: MemberEvent): void {
    if (isSelf || this.#isClosed) return
    if (type === 'join') {
      this.#live.add(name)
      this.#senders.verify(name)
      // Requests an update, because the member may be unaware that it was declared dead here and that its entries were
      // discarded.
      if (this.#hasReceived) void this.#receivers.check(name)
    } else if (type === 'fail' || type === 'leave') {
      this.#live.delete(name)
      this.#senders.forget(name)
      this.#receivers.forget(name)
    }
  }

  #answer(from: string, { bytes }: Body): string {
    let message: unknown
    try {
      message = decodeBody({ format: Format.data, bytes })
    } catch {
      // An undecodable body is rejected below, like any other malformed update.
    }
    if (Object(message).check === true) {
      this.#senders.verify(from)
      return this.#host.run
    }
    this.#hasReceived = true
    return this.#receivers.receive(from, message)
  }

  async #request(member: string, message: object): Promise<unknown> {
    const body = { format: PRESENCE_FORMAT, bytes: encodeBody(message).bytes }
    const options = { signal: this.#stop.signal }
    const answer = await new Promise<Body>((answered, failed) =>
      this.#host.messaging.ask(member, undefined, body, options, { answered, failed }),
    )
    return decodeBody(answer)
  }
}

/** Validates a name or key, and returns it as other members will decode it. */
function validText(what: string, text: unknown, maxBytes: number): string {
  if (isTextWithin(text, maxBytes)) return wellFormed(text)
  throw invalidArgument(`the ${what} must be a string of 1 to ${maxBytes} bytes, not ${shown(text)}`)
}

function lookupKey(key: unknown): string {
  if (typeof key === 'string') return wellFormed(key)
  throw invalidArgument(`the key of a presence entry must be a string, not ${shown(key)}`)
}
