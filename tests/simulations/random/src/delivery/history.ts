/**
 * The calls and observations of the applications in a run, recorded outside the nodes. The time of a pending event is
 * `Infinity`.
 */
import { Journal } from '../harness/journal.ts'
import type { Episode } from './case.ts'

/** Each topic is named for the behaviour of its listeners. */
export const topics = ['plain', 'throwing', 'slow', 're-entrant'] as const
export type Channel = (typeof topics)[number] | 'broadcast'

/** One process. */
export interface Member {
  /** The member name and a number that is unique in the run, such as `m1#4`. */
  readonly label: string
  readonly name: string
  readonly address: string
  readonly isJob: boolean
  /** Time at which the process had started and subscribed. */
  readyMs: number
  /** Time at which the process began to leave, or crashed. */
  stopMs: number
  hasCrashed: boolean
  /** Write time of each version of the process's presence entry and store key. */
  readonly versionsMs: number[]
}

export interface Call {
  readonly kind: 'publish' | 'broadcast' | 'subscribe' | 'request' | 'leave'
  readonly caller: Member
  readonly text: string
  readonly startMs: number
  readonly channel?: Channel
  /** The receiver of a request. */
  readonly target?: Member
  endMs: number
  /** The error code, if the call was rejected. */
  error?: string
}

/** A subscription, or the listeners of `message` and `gap`. */
export interface Listener {
  readonly member: Member
  readonly channel: Channel
  /** When `subscribe` or `createNode` resolved. */
  sinceMs: number
  untilMs: number
  /** `call` is an index into the calls, so it grows with each message of a sender. */
  readonly messages: { readonly call: number; readonly atMs: number }[]
  readonly gaps: { readonly from: string; readonly atMs: number }[]
}

/** What one member reads at one instant. */
export interface Reading {
  readonly member: Member
  readonly atMs: number
  /** The presence versions that the member sees for each process, by label. */
  readonly presence: ReadonlyMap<string, readonly number[]>
  readonly store: ReadonlyMap<string, number | undefined>
  /** The member's problems, each formatted as `code: message`. */
  readonly problems: readonly string[]
}

/** The record of an executed episode. */
export interface Period {
  readonly episode: Episode
  /** The addresses that the fault names: the ends of a link, a minority, or a paused host. */
  readonly addresses: readonly string[]
  readonly startMs: number
  /** When the fault began, and when a process stopped or started or made the episode's change. */
  readonly changesMs: number[]
  /** The processes that stopped, started or made the change. */
  readonly changed: Member[]
  healMs: number
  /** Time at which all members agreed again on the set of live members. */
  agreedMs: number
  endMs: number
}

export class History extends Journal {
  readonly members: Member[] = []
  readonly calls: Call[] = []
  readonly listeners: Listener[] = []
  readonly readings: Reading[] = []
  readonly periods: Period[] = []
  /** For each overflow of a listener's queue, the number of messages that resolved and did not arrive. */
  readonly floods: { readonly member: Member; readonly atMs: number; readonly lostCount: number }[] = []
  /** The index of a request's call, for each time that a handler ran. */
  readonly handled: number[] = []

  /** Records a call and its outcome. `run` gets the call's index. The result never rejects. */
  async call(call: Omit<Call, 'startMs' | 'endMs'>, run: (index: number) => Promise<unknown>): Promise<void> {
    const index = this.calls.length
    const record: Call = { ...call, text: `${call.text} (call ${index})`, startMs: this.now, endMs: Infinity }
    this.calls.push(record)
    this.trace(`${call.caller.label} begins ${record.text}`, true)
    try {
      await run(index)
    } catch (error) {
      record.error = (error as { readonly code?: string }).code ?? String(error)
    }
    record.endMs = this.now
    this.trace(`${call.caller.label} ends ${record.text}: ${record.error ?? 'ok'}`, true)
  }
}
