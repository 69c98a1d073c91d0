/** The messaging events, warnings and problems that a node reports to its application and its operator. */

import type { Memberlist, MemberProblem } from '@hearsay/membership'
import { type ProblemLogger, ThrottledLogger } from '@hearsay/runtime'
import { ListenerList, shown, stackOf } from '@hearsay/runtime/internal'
import type { BrokenLink } from '../telemetry/metrics.ts'
import type { GapEvent, RejoinEvent } from './call-types.ts'
import type { MessagingCore } from './core.ts'
import type { UnfinishedCalls } from './handlers.ts'
import type { CoreOptions, StalledConsumer } from './options.ts'

/** The events about delivery, by name. */
export interface DeliveryEvents {
  gap: GapEvent
  rejoin: RejoinEvent
}

/** Maximum number of member names in one log line. */
const MAX_LOGGED_NAMES = 10

export class Reports {
  readonly #memberlist: Memberlist
  readonly #logger: ProblemLogger | undefined
  readonly #log: ThrottledLogger
  readonly #stalledSchemas = new Set<{ readonly name: string }>()
  /** The listed members that have been reported as incompatible. Every retry of a connection finds that again. */
  readonly #incompatibleMembers = new Set<string>()
  readonly #listeners = { gap: new ListenerList<GapEvent>(), rejoin: new ListenerList<RejoinEvent>() }

  constructor(memberlist: Memberlist, clock: { now(): number }, logger: ProblemLogger | undefined) {
    this.#memberlist = memberlist
    this.#logger = logger
    this.#log = new ThrottledLogger(clock, logger)
    memberlist.on('member', ({ type, member }) => {
      if (type === 'leave' || type === 'fail') this.#incompatibleMembers.delete(member.name)
    })
  }

  /** The callbacks through which `MessagingCore` reports its problems here. */
  callbacks(): CoreOptions {
    return {
      onReconnected: (member, silentMs) =>
        this.#log.warn(`connection ${member}`, 'a connection stopped working without being closed, and was replaced', {
          member,
          silentMs: Math.round(silentMs),
          code: 'HEARSAY_CONNECTION_REPLACED',
        }),
      onIncompatible: (member) => this.#incompatible(member),
      onLinkChange: (link, isBroken) => {
        const { code, message } = this.#linkProblem(link)
        if (isBroken) this.#log.warn(`link ${link.member}`, message, { ...link, code })
        else this.#logger?.info('the direct link to a member works again', { member: link.member })
      },
      onStalled: (consumer) => this.warn(stalledProblem(consumer)),
      onOverloaded: (calls) => this.warn(overloadedProblem(calls), `overloaded ${calls.name}`),
      onHandlerFailed: ({ name, from, error }) =>
        this.#log.warn(`handler ${name}`, 'failed to handle a request from a member', {
          request: name,
          from,
          error: stackOf(error),
          code: 'HEARSAY_HANDLER_FAILED',
        }),
    }
  }

  on<Type extends keyof DeliveryEvents>(type: Type, listener: (event: DeliveryEvents[Type]) => void): void {
    this.#listeners[type].add(listener)
  }

  off<Type extends keyof DeliveryEvents>(type: Type, listener: (event: DeliveryEvents[Type]) => void): void {
    this.#listeners[type].remove(listener)
  }

  /**
   * Emits a gap. `isCertain` is true if the sender reported the loss; otherwise the loss is inferred, and nothing may
   * have been sent.
   */
  gap(member: string, isCertain: boolean): void {
    if (isCertain && this.#listeners.gap.all.length === 0)
      this.#log.warn(
        `gap ${member}`,
        "broadcasts or topic messages from a member were lost; listen for 'gap' to resynchronize",
        {
          member,
          code: 'HEARSAY_MESSAGES_LOST',
        },
      )
    else this.#logger?.info('broadcasts from a member may have been lost', { member })
    this.#emit('gap', { member })
  }

  rejoin(member: string): void {
    this.#logger?.info('this member was declared dead and has rejoined', { member })
    this.#emit('rejoin', { member })
  }

  readerDropped(): void {
    this.#log.warn(
      'reader',
      'a messages() iterator is dropping messages because its buffer is full; read faster, or end the iterator',
      {
        code: 'HEARSAY_MESSAGES_LOST',
      },
    )
  }

  /** Reports a stalled schema. The problem is listed until the returned function is called. */
  schemaStalled(name: string): () => void {
    const stall = { name }
    this.#stalledSchemas.add(stall)
    this.warn(stalledSchemaProblem(name))
    return () => this.#stalledSchemas.delete(stall)
  }

  listenerFailed(error: unknown): void {
    this.#memberlist.callListener(rethrow, error)
  }

  invalidTopicMessage(topic: string, from: string, problem: string): void {
    this.#log.warn(`invalid ${from}`, 'discarded a topic message that cannot be decoded or does not match the schema', {
      topic,
      from,
      problem,
      code: 'HEARSAY_TOPIC_MESSAGE_INVALID',
    })
  }

  topicMessagesLost(topic: string, from: string): void {
    this.#log.warn(
      `topic gap ${from}`,
      'messages of a topic may have been lost; pass onGap to subscribe() to recover',
      {
        topic,
        from,
        code: 'HEARSAY_MESSAGES_LOST',
      },
    )
  }

  streamDataDiscarded(stream: string, member: string, discard: 'unread' | 'late-write'): void {
    this.#log.warn(
      `stream ${discard} ${stream}`,
      discard === 'unread'
        ? 'a stream was closed before its handler had read the data that had arrived; read it to its end before the handler returns'
        : 'data was written to a stream whose unused direction had been closed, and is lost; write before the handler returns',
      { stream, member, code: 'HEARSAY_STREAM_DATA_DISCARDED' },
    )
  }

  topicStalled(topic: string): void {
    this.warn(stalledTopicProblem(topic), 'stalled topic')
  }

  topicWaitExpired(topic: string): void {
    this.#log.warn(
      'expired topic wait',
      'publish() has waited 30 s for the queue of a subscriber, and continues; speed up the listeners of the topic, or find what they are waiting for',
      { topic, code: 'HEARSAY_CONSUMER_STALLED' },
    )
  }

  problems(messaging: MessagingCore): MemberProblem[] {
    const { stalled, handlers } = messaging.overload()
    return [
      ...stalled.map(stalledProblem),
      ...Array.from(new Set(Array.from(this.#stalledSchemas, ({ name }) => name)), stalledSchemaProblem),
      ...handlers.map(overloadedProblem),
      // mutant: report-links
      ...messaging
        .brokenLinks()
        .slice(0, MAX_LOGGED_NAMES)
        .map((link) => this.#linkProblem(link)),
      ...messaging.stalledTopics().slice(0, MAX_LOGGED_NAMES).map(stalledTopicProblem),
    ]
  }

  /** `counts` holds the number of messages for each member. */
  unacknowledged(counts: ReadonlyMap<string, number>): void {
    this.#logger?.warn(
      'members are not acknowledging messages, which are lost if this process stops now; check the network or proxy, unless those members have crashed',
      { ...lacking(counts), code: 'HEARSAY_MESSAGES_UNACKNOWLEDGED' },
    )
  }

  undelivered(counts: ReadonlyMap<string, number>): void {
    // mutant: warn-undelivered
    this.#logger?.warn(
      'this member is stopping with messages that their receivers have not acknowledged; keep its network or proxy running until leave() has resolved, and make receivers that are still running reload',
      { ...lacking(counts), code: 'HEARSAY_MESSAGES_UNDELIVERED' },
    )
  }

  /** Logs a warning if `leave()` ends with unfinished work. */
  cutShort(messaging: MessagingCore): void {
    const { handlers: running, members, requests, hasUnread } = messaging.unfinished()
    // A handler that awaits the leave is not interrupted by it.
    const handlers = messaging.drain.hasHandlers ? running : []
    if (handlers.length + members.length + requests === 0 && !hasUnread) return
    this.#logger?.warn(
      'this member is leaving with unfinished work; increase flushTimeoutMs, or finish it before leave()',
      {
        runningHandlers: listed(handlers.map(({ name, count }) => `${name} (${count})`)),
        unacknowledgedBy: listed(members),
        unansweredRequests: requests || undefined,
        hasUnreadMessages: hasUnread || undefined,
        code: 'HEARSAY_LEAVE_CUT_SHORT',
      },
    )
  }

  #incompatible(member: string): void {
    const status = this.#memberlist.member(member)?.status
    if ((status !== 'alive' && status !== 'suspect') || this.#incompatibleMembers.has(member)) return
    this.#incompatibleMembers.add(member)
    this.#logger?.warn(
      'a member runs a version of hearsay that cannot connect to this one, so calls between the two fail; upgrade it',
      { member, code: 'HEARSAY_MEMBER_INCOMPATIBLE' },
    )
  }

  #linkProblem({ member, relay, dropsLargePackets }: BrokenLink): MemberProblem {
    const { name, address } = this.#memberlist
    const detour = relay === undefined ? 'messages need a relay' : `${relay} relays their messages`
    const ends = `between ${address} and ${this.#memberlist.member(member)?.address}`
    const [fault, remedy] = dropsLargePackets
      ? ['drops large packets', `correct the MTU ${ends}, or allow ICMP so that it can be discovered`]
      : ['is broken', `allow traffic ${ends} in both directions`]
    return {
      code: 'HEARSAY_LINK_BROKEN',
      message: `the link between ${name} and ${member} ${fault}, so ${detour}; ${remedy}`,
    }
  }

  warn({ code, message }: MemberProblem, subject = message): void {
    this.#log.warn(subject, message, { code })
  }

  /** Emits an event in order with messages and membership events. */
  #emit<Type extends keyof DeliveryEvents>(type: Type, event: DeliveryEvents[Type]): void {
    this.#memberlist.inTurn(() => {
      for (const listener of this.#listeners[type].all) this.#memberlist.callListener(listener, event)
    })
  }
}

const listed = (names: readonly string[]): string | undefined =>
  names.slice(0, MAX_LOGGED_NAMES).join(', ') || undefined

/** The log fields for unacknowledged messages. `count` is the total over all members. */
const lacking = (counts: ReadonlyMap<string, number>): { members: string | undefined; count: number } => ({
  members: listed(Array.from(counts, ([member, count]) => `${member} (${count})`)),
  count: Array.from(counts.values()).reduce((sum, count) => sum + count, 0),
})

const stalledSchemaProblem = (name: string): MemberProblem => ({
  code: 'HEARSAY_CONSUMER_STALLED',
  message: `the schema of ${shown(name)} has not finished for 3 s, and is blocking later notifications; find what it is waiting for`,
})

const stalledProblem = ({ handler }: StalledConsumer): MemberProblem => ({
  code: 'HEARSAY_CONSUMER_STALLED',
  message:
    `${handler === undefined ? 'a messages() iterator' : `the handler of ${shown(handler)}`} has consumed nothing for 30 s, ` +
    'and is blocking later messages; find what it is waiting for',
})

const stalledTopicProblem = (topic: string): MemberProblem => ({
  code: 'HEARSAY_CONSUMER_STALLED',
  message: `a listener of the topic ${shown(topic)} has not finished for at least 30 s, and is blocking later messages; find what it is waiting for`,
})

const rethrow = (error: unknown): never => {
  throw error
}

const overloadedProblem = ({ name, count }: UnfinishedCalls): MemberProblem => ({
  code: 'HEARSAY_HANDLER_OVERLOADED',
  message: `the handler of ${shown(name)} is rejecting requests because ${count} of its calls have not finished; make it finish when its signal aborts`,
})

export const hungStreamProblem = (name: string): MemberProblem => ({
  code: 'HEARSAY_CONSUMER_STALLED',
  message: `the handler of ${shown(name)} has not finished a minute after its stream was cut or left unread, and still counts toward the limit of streams; find what it is waiting for`,
})

export const refusedStreamsProblem = (name: string): MemberProblem => ({
  code: 'HEARSAY_HANDLER_OVERLOADED',
  message: `this member is refusing streams while the handler of ${shown(name)} has not finished streams that have closed; find what it is waiting for`,
})
