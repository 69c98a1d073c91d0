/**
 * Ensures that this member is in the member list of every other member: at its start, on request, and
 * after it was declared dead. Gossip does the same but has no completion signal, and broadcasts skip a member that the
 * sender has not listed yet.
 */
import type { Member, MemberEvent, Memberlist } from '@hearsay/membership'
import { pause, whenAborted, withTimeout } from '@hearsay/runtime/internal'
import { abortedBy } from '../calls/call-errors.ts'
import type { BroadcastResult, RequestContext } from '../calls/call-types.ts'
import type { MessagingCore } from '../calls/core.ts'
import { isUnsupported, MessagingError } from '../errors.ts'
import { type DepartureNotice, REFUTATION_MS, remember, takeoverMs } from '../gaps/departures.ts'
import { isLive, isLiveMember } from '../live-members.ts'
import type { Presences } from '../presence/presences.ts'
import type { MessagingSystem } from '../system.ts'
import type { Body } from '../wire/bodies.ts'
import { decodeBody, encodeBody } from '../wire/bodies.ts'
import { type Announced, AnnouncementRound, MAX_ANNOUNCEMENTS_AT_ONCE } from './announcement-round.ts'

/** How long a member waits for gossip about an announced member before replying that the member is unknown. */
const GOSSIP_WAIT_MS = 1000
/** Interval at which an announcement checks whether a member's successor is listed. */
const SUCCESSOR_POLL_MS = 50
/** Timeout of an announcement request. */
const ANNOUNCE_TIMEOUT_MS = 10_000
/** Maximum time that `createNode` waits for the other members to list the new one. */
export const MAX_START_ANNOUNCEMENT_MS = 3000
/**
 * Lookback window on rejoining. Membership changes seen this recently may have happened while this member was
 * considered dead.
 */
const CATCH_UP_BEFORE_MS = 10_000
/**
 * How long after rejoining a member may still receive membership changes that it missed. They may arrive only through
 * push/pull.
 */
const CATCH_UP_AFTER_MS = 60_000
/** Maximum number of remembered member names. Once the limit is reached, every name is treated as a former member. */
const MAX_NAMES = 65_536

interface Announcement extends DepartureNotice {
  /** Digest of the live members' names. Omitted when the sender only reports its return. */
  readonly digest?: number
  /** The age of the last broadcast that the sender made before it discovered the receiver's process. */
  readonly skippedAgoMs?: number
  readonly wantsOwners?: boolean
}

interface Reply {
  readonly knowsYou: boolean
  /** The live members, if the digests differ. */
  readonly members?: readonly string[]
  /** Whether the replying member tracks presence entries. */
  readonly hasPresence: boolean
  /** The other members whose presence entries it holds, if the sender has asked for them. */
  readonly owners?: readonly string[]
}

export interface AnnouncementsHost {
  readonly memberlist: Memberlist
  readonly messaging: MessagingCore
  readonly system: MessagingSystem
  readonly presences: Pick<Presences, 'announced' | 'owners' | 'whenComplete'>
  /** Reports a sender that stopped during this member's absence, and may have had retained messages for it. */
  senderGone(member: string, run: string): void
  /** Reports that broadcasts from a running member did not include this one. */
  skipped(member: string): void
  receiveNotice(from: string, notice: DepartureNotice): void
}

/** When a member was first seen, whether or not it is still alive. */
interface Sighting {
  readonly atMs: number
  /** The time of the last broadcast before the member was first seen. Cleared once the member has been notified. */
  skippedAtMs: number | undefined
  /** The time of the last broadcast before the member's latest rejoin, possibly as a new process. */
  beforeReturnMs?: number | undefined
  /** When the member left, until it rejoins. No broadcast is retained for it meanwhile. */
  leftAtMs?: number | undefined
  /** The time of the last retained notification for the member. */
  notifiedAtMs?: number
}

export class Announcements {
  readonly #host: AnnouncementsHost
  readonly #firstSeen = new Map<string, Sighting>()
  readonly #startedAtMs: number
  readonly #closed = new AbortController()
  /** When the start ended. A broadcast that skips this member afterwards is a loss. */
  #announcedAtMs = Number.POSITIVE_INFINITY
  #broadcastAtMs: number | undefined
  /** The time of the latest gap from each member. */
  readonly #gapsAtMs = new Map<string, number>()
  /** The live members according to the events emitted so far, which may lag behind the member table. */
  readonly #notifiedLive = new Set<string>()
  #returnedAtMs = Number.NEGATIVE_INFINITY
  /** Push/pull exchanges run sequentially, because the first one usually makes the rest unnecessary. */
  #exchanges: Promise<unknown> = Promise.resolve()
  /** For each pending timer, a function that cancels it and runs its callback. */
  readonly #timers = new Set<() => void>()

  constructor(host: AnnouncementsHost) {
    this.#host = host
    this.#startedAtMs = host.system.now()
    host.memberlist.on('member', (event) => this.#memberChanged(event))
    host.messaging.handleSystem((body, context) => this.#answer(body, context))
  }

  /** Ends every wait, so that no timer outlives the node. Messaging must be closed first. */
  close(): void {
    this.#closed.abort()
    for (const fire of this.#timers) fire()
  }

  /** Whether a name belongs to a current or former member. */
  wasMember(name: string): boolean {
    return this.#firstSeen.has(name) || this.#firstSeen.size >= MAX_NAMES
  }

  /**
   * Returns the live recipients of a broadcast, including members whose death has not yet been reported to messaging.
   */
  recipients(): string[] {
    this.#broadcastAtMs = this.#host.system.now()
    const isIncluded = (member: Member): boolean => isLive(member) || this.#notifiedLive.has(member.name)
    return this.#host.memberlist
      .members()
      .flatMap((member) => (!member.isSelf && isIncluded(member) ? [member.name] : []))
  }

  /** Records a retained notification, which skips a member's next process just as a broadcast does. */
  notified(name: string): void {
    const first = this.#firstSeen.get(name)
    if (first) first.notifiedAtMs = this.#host.system.now()
  }

  /** The time of the last broadcast or retained notification that a member should have received. */
  #sentAtMs(name: string): number | undefined {
    const notifiedAtMs = this.#firstSeen.get(name)?.notifiedAtMs
    return notifiedAtMs === undefined ? this.#broadcastAtMs : Math.max(notifiedAtMs, this.#broadcastAtMs ?? -Infinity)
  }

  /**
   * Resolves when every live member lists this one, and this one has received their member lists and presence entries.
   */
  async announce(signal: AbortSignal | undefined): Promise<BroadcastResult> {
    const assertActive = (): void => {
      if (signal?.aborted) throw abortedBy(signal)
      if (this.#host.messaging.isClosed) throw new MessagingError('CLOSED', 'this member was closed')
    }
    assertActive()
    const result = await this.#runRound(signal, false)
    assertActive()
    return result
  }

  /**
   * Like {@link announce}, for a member that is starting or was alone until now. Resolves within
   * {@link MAX_START_ANNOUNCEMENT_MS}, or on an abort.
   */
  async announceStart(signal?: AbortSignal): Promise<void> {
    const { memberlist, system } = this.#host
    // The others list the holder of the name, and refuse this process.
    if (
      !memberlist.seeds.isNameInUse &&
      this.#liveNames().length > 1 &&
      !signal?.aborted &&
      !this.#closed.signal.aborted
    ) {
      const ended = new AbortController()
      const stops = [this.#closed.signal, signal].map((each) => each && whenAborted(each, () => ended.abort()))
      await withTimeout(system, MAX_START_ANNOUNCEMENT_MS, ended.signal, async (limit) => {
        await this.#runRound(limit, true)
        // Cancels the requests to suspects, for which `leave()` would otherwise wait.
        ended.abort()
      })
      for (const stop of stops) stop?.()
    }
    this.#announcedAtMs = Math.min(this.#announcedAtMs, system.now())
  }

  #runRound(signal: AbortSignal | undefined, isStart: boolean): Promise<BroadcastResult> {
    const { memberlist, messaging } = this.#host
    const isHearsay = (name: string): boolean => messaging.isHearsay(name)
    const request = (name: string): Promise<Announced> => this.#announceTo(name, signal)
    return new AnnouncementRound({ memberlist, isHearsay, request }, isStart).run(signal)
  }

  /** Called after this member was declared dead. Finds the senders that cannot redeliver the messages it missed. */
  async returned(): Promise<void> {
    const { memberlist, messaging, system, senderGone } = this.#host
    this.#returnedAtMs = system.now()
    const sinceMs = this.#returnedAtMs - CATCH_UP_BEFORE_MS
    const isNew = (name: string): boolean => (this.#firstSeen.get(name)?.atMs ?? sinceMs) >= sinceMs
    const names: string[] = []
    const left = new Map<string, string>()
    for (const member of memberlist.members()) {
      const { name, status, statusSinceMs, isSelf } = member
      const run = messaging.process(name)?.run
      if (!isSelf && isLive(member) && (isNew(name) || run !== undefined)) names.push(name)
      else if (status === 'left' && statusSinceMs >= sinceMs && run !== undefined) left.set(name, run)
    }
    let hasWitness = false
    await forEach(names, async (name) => {
      if ((await this.#notifyReturn(name, left)) && !isNew(name)) hasWitness = true
    })
    // Only a member that ran throughout can report which departed senders had undelivered messages. If none did, raises
    // a gap for each.
    if (!hasWitness) for (const [name, run] of left) senderGone(name, run)
  }

  gapRaised(name: string): void {
    remember(this.#gapsAtMs, name, this.#host.system.now())
  }

  /**
   * Called when a member's process has been replaced. `hasLost` is true if broadcasts for the previous process were
   * discarded.
   */
  replaced(name: string, hasLost: boolean): void {
    const first = this.#firstSeen.get(name)
    this.#notifySkipped(name, hasLost || !this.#notifiedLive.has(name) ? this.#sentAtMs(name) : first?.beforeReturnMs)
    if (first) first.beforeReturnMs = undefined
  }

  /**
   * Sends a departure notice inside an announcement. Resolves with true
   * if the member answered or does not support announcements.
   */
  tell(name: string, notice: DepartureNotice, signal: AbortSignal): Promise<boolean> {
    return this.#request(name, { digest: digestOf(this.#liveNames()), ...notice }, signal).then(
      () => true,
      isUnsupported,
    )
  }

  /**
   * Notifies a member of this one's return. Resolves with true if the same process answered.
   * A process that has left or was replaced is added to `left`.
   */
  async #notifyReturn(name: string, left?: Map<string, string>): Promise<boolean> {
    const { memberlist, messaging, system, senderGone } = this.#host
    const run = messaging.process(name)?.run
    const ask = (): Promise<Reply> => {
      const first = this.#firstSeen.get(name)
      const skippedAtMs = first && first.atMs >= this.#returnedAtMs - CATCH_UP_BEFORE_MS ? first.skippedAtMs : undefined
      if (skippedAtMs === undefined) return this.#request(name, {}, undefined)
      // Caps the time at the rejoin, so that a process that started later sees an ordinary join instead of a loss.
      return this.#request(name, { skippedAgoMs: system.now() - Math.min(skippedAtMs, this.#returnedAtMs) }, undefined)
    }
    const reply = await ask()
      .catch(async (error: MessagingError) => {
        if (messaging.isClosed || (error.code !== 'MEMBER_GONE' && error.code !== 'UNKNOWN_MEMBER')) throw error
        await new Promise<void>((resolve) => this.#arm(REFUTATION_MS, resolve))
        return ask()
      })
      .catch(() => undefined)
    const first = this.#firstSeen.get(name)
    if (reply && first) first.skippedAtMs = undefined
    else if (first && first.atMs >= this.#returnedAtMs - CATCH_UP_BEFORE_MS)
      this.#notifySkipped(name, first.skippedAtMs)
    if (run === undefined || messaging.isClosed) return false
    if (reply && messaging.process(name)?.run === run) return true
    if (left && (reply || memberlist.member(name)?.status === 'left')) left.set(name, run)
    else senderGone(name, run)
    return false
  }

  #memberChanged({ type, member: { name, isSelf } }: MemberEvent): void {
    if (type === 'fail' || type === 'leave') this.#notifiedLive.delete(name)
    const now = this.#host.system.now()
    const first = this.#firstSeen.get(name)
    if (type === 'leave' && first) first.leftAtMs = now
    if (type !== 'join') return
    this.#notifiedLive.add(name)
    if (this.wasMember(name)) return this.#rejoined(name)
    this.#firstSeen.set(name, { atMs: now, skippedAtMs: this.#broadcastAtMs })
    if (isSelf) return
    if (now - this.#returnedAtMs <= CATCH_UP_AFTER_MS) void this.#notifyReturn(name)
    if ((this.#broadcastAtMs ?? Number.NEGATIVE_INFINITY) > this.#returnedAtMs)
      this.#notifySkipped(name, this.#broadcastAtMs)
  }

  #rejoined(name: string): void {
    const { messaging } = this.#host
    const first = this.#firstSeen.get(name)
    if (first === undefined) return
    const { leftAtMs = Number.POSITIVE_INFINITY } = first
    first.leftAtMs = undefined
    const sentAtMs = this.#sentAtMs(name)
    if (sentAtMs === undefined) return
    // Reports the skipped broadcast now. A restarted member can connect before its new address is listed, so there may
    // be no later handshake to reveal the restart.
    if (sentAtMs >= leftAtMs) return this.#notifySkipped(name, sentAtMs)
    if (messaging.isConnected(name)) return
    first.beforeReturnMs = sentAtMs
    // Connects, because the handshake shows whether the member has restarted.
    if (messaging.process(name)) messaging.open(name)
    else this.#notifySkipped(name, sentAtMs)
  }

  /**
   * Notifies a member that a broadcast skipped it. A joining member and suspect members are initially missing from each
   * other's member lists, so their broadcasts skip each other for a while.
   */
  #notifySkipped(name: string, atMs: number | undefined): void {
    if (atMs === undefined) return
    const { memberlist, messaging, system } = this.#host
    const announcement = { digest: digestOf(this.#liveNames()), skippedAgoMs: system.now() - atMs }
    // Packets can bring a join while connections still fail, so the notice is repeated until it is answered.
    this.#request(name, announcement, undefined).catch((error: MessagingError) => {
      if (isUnsupported(error) || messaging.isClosed) return
      this.#arm(REFUTATION_MS, () => {
        if (isLiveMember(memberlist, name) && !messaging.isClosed) this.#notifySkipped(name, atMs)
      })
    })
  }

  /**
   * Reports skipped broadcasts unless a gap event was already emitted. If this member was declared dead, the sender's
   * session reports the same loss.
   */
  #skippedUnlessRaised(name: string, atMs: number): void {
    const { messaging, skipped } = this.#host
    this.#arm(GOSSIP_WAIT_MS, () => {
      const isRaised = (this.#gapsAtMs.get(name) ?? Number.NEGATIVE_INFINITY) > atMs
      if (!isRaised && !messaging.isClosed) skipped(name)
    })
  }

  async #announceTo(name: string, signal: AbortSignal | undefined): Promise<Announced> {
    const { memberlist, presences } = this.#host
    const ask = (): Promise<Reply> =>
      this.#request(name, { digest: digestOf(this.#liveNames()), wantsOwners: true }, signal)
    const exchange = (): Promise<boolean> => memberlist.exchangeWith(name, { signal })
    let reply = await ask().catch((error: MessagingError) => {
      if (isUnsupported(error)) return undefined
      throw error
    })
    // Falls back to push/pull for a member without announcements, such as a Go program.
    if (reply === undefined) return { isListed: await exchange(), hasCompared: false, owners: [] }
    if (!reply.knowsYou && (await exchange())) reply = await ask()
    const { knowsYou, hasPresence, owners } = reply
    if (!knowsYou) return { isListed: false, hasCompared: false, owners: [] }
    await this.#learnMembers(reply, { ask, exchange }, signal)
    if (hasPresence) await presences.whenComplete([name], signal)
    return { isListed: true, hasCompared: true, owners: namesIn(owners) }
  }

  /** Resolves when this member lists the members that a reply names. */
  async #learnMembers(
    reply: Reply,
    { ask, exchange }: { ask(): Promise<Reply>; exchange(): Promise<boolean> },
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const { memberlist, system } = this.#host
    let members = namesIn(reply.members)
    const hasUnknownMembers = (): boolean => members.some((other) => !memberlist.member(other))
    if (hasUnknownMembers()) {
      this.#exchanges = this.#exchanges.then(() => hasUnknownMembers() && exchange()).catch(() => {})
      await this.#exchanges
    }
    // A member that restarts at a new address is listed as left for a moment, and must not be skipped meanwhile.
    const isMoving = (other: string): boolean => {
      const member = memberlist.member(other)
      return member?.status === 'left' && system.now() - member.statusSinceMs < takeoverMs(memberlist)
    }
    while (members.some(isMoving)) {
      await pause(system, SUCCESSOR_POLL_MS, signal)
      // A member that has really left disappears from the next reply.
      members = namesIn((await ask()).members)
    }
  }

  async #request(name: string, announcement: Announcement, signal: AbortSignal | undefined): Promise<Reply> {
    const options = { signal, timeoutMs: ANNOUNCE_TIMEOUT_MS }
    const answer = await new Promise<Body>((answered, failed) =>
      this.#host.messaging.ask(name, undefined, encodeBody(announcement), options, { answered, failed }),
    )
    return Object(decodeBody(answer)) as Reply
  }

  async #answer(body: Body, { from }: RequestContext): Promise<Body> {
    const { memberlist, messaging, system, receiveNotice, skipped } = this.#host
    const { digest, skippedAgoMs, wantsOwners, ...notice } = Object(decodeBody(body)) as Announcement
    const sender = memberlist.member(from)
    receiveNotice(from, notice)
    const skippedAtMs = typeof skippedAgoMs === 'number' ? system.now() - skippedAgoMs : Number.NEGATIVE_INFINITY
    if (digest === undefined && skippedAtMs >= this.#startedAtMs) skipped(from)
    else if (skippedAtMs >= this.#announcedAtMs) this.#skippedUnlessRaised(from, skippedAtMs)
    if (digest === undefined) messaging.memberReturned(from, isLive(sender))
    else if (!this.#notifiedLive.has(from) && notice.owed === undefined) await this.#joinOf(from)
    const members = digest === undefined ? [] : this.#liveNames()
    const isSame = digest === undefined || digest === digestOf(members)
    const hasPresence = this.#host.presences.announced(from)
    const owners = wantsOwners === true ? this.#host.presences.owners() : []
    return encodeBody({
      knowsYou: this.#notifiedLive.has(from),
      hasPresence,
      ...(!isSame && { members }),
      ...(owners.length > 0 && { owners }),
    } satisfies Reply)
  }

  /** Resolves when a member joins, or after {@link GOSSIP_WAIT_MS}. */
  #joinOf(name: string): Promise<void> {
    const { memberlist } = this.#host
    return new Promise((resolve) => {
      const done = (): void => {
        memberlist.off('member', check)
        disarm()
        resolve()
      }
      const check = (): void => void (this.#notifiedLive.has(name) && done())
      const disarm = this.#arm(GOSSIP_WAIT_MS, done)
      memberlist.on('member', check)
    })
  }

  /** Sets a timer that {@link close} fires early. Returns a function that cancels it. */
  #arm(delayMs: number, run: () => void): () => void {
    const cancel = (): void => {
      this.#timers.delete(fire)
      disarm()
    }
    const fire = (): void => {
      cancel()
      run()
    }
    const disarm = this.#host.system.arm(delayMs, fire)
    this.#timers.add(fire)
    return cancel
  }

  #liveNames(): string[] {
    return this.#host.memberlist.members().flatMap((member) => (isLive(member) ? [member.name] : []))
  }
}

const namesIn = (list: unknown): string[] =>
  Array.isArray(list) ? list.filter((name) => typeof name === 'string') : []

/** The sum of the FNV-1a hashes of the names, which does not depend on their order. */
function digestOf(names: readonly string[]): number {
  let sum = 0
  for (const name of names) {
    let hash = 0x811c_9dc5
    for (let at = 0; at < name.length; at++) hash = Math.imul(hash ^ name.charCodeAt(at), 0x0100_0193)
    sum = (sum + hash) >>> 0
  }
  return sum
}

async function forEach(names: string[], run: (name: string) => Promise<void>): Promise<void> {
  const runOneByOne = async (): Promise<void> => {
    for (let name = names.shift(); name !== undefined; name = names.shift()) await run(name)
  }
  await Promise.all(Array.from({ length: Math.min(names.length, MAX_ANNOUNCEMENTS_AT_ONCE) }, runOneByOne))
}
