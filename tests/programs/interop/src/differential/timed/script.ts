/** Types of timed scripts: the inputs, the behaviour of the simulated hosts, and the events to compare. */
import type { MemberSettings } from '../observation.ts'
import type { Step } from '../steps.ts'
import type { Instant } from './instants.ts'
import type { Trace } from './trace.ts'

/** One-way delay of all messages. It exceeds the sampling interval of the Go member's clock. */
export const DELAY_MS = 10

/** How long a host does not answer pings. */
export interface Silence {
  readonly host: number
  readonly fromMs: number
  readonly toMs: number
}

/** How hosts that are silent can still be reached. */
export interface Detours {
  /** How relays respond to an indirect ping: with an ack, with a nack after a delay, or not at all. */
  readonly relays: 'ack' | { readonly nackAfterMs: number } | 'nothing'
  /** How a silent host treats a stream. */
  readonly streams: 'answered' | 'refused' | 'hanging'
}

/** One thing that is compared: named instants, and how far apart they may be. */
export interface Watch {
  readonly what: string
  readonly toleranceMs: number
  instants(trace: Trace): readonly Instant[]
}

/** A script. Hosts are called `n1` to `nN` and live at 10.0.0.1 to 10.0.0.N. */
export interface Script {
  readonly title: string
  readonly settings: MemberSettings
  readonly hosts: number
  readonly silences: readonly Silence[]
  readonly detours: Detours
  readonly inputs: readonly { readonly atMs: number; readonly step: Step }[]
  readonly untilMs: number
  readonly watches: readonly Watch[]
}
