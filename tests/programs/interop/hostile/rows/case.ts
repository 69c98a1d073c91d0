/** Test cases: one or several related inputs, and the expected result of comparing the two verdicts. */
import type { DifferenceId } from '../differences.ts'
import type { GroupId } from '../group.ts'
import type { Ports } from '../normal.ts'
import type { Manner, Probe } from '../probe.ts'
import type { Session } from '../session.ts'
import type { Verdict } from '../verdict.ts'
import type { Kind } from './kinds.ts'

/** What scripts may use besides the session. */
export interface Stage {
  readonly probe: Probe
  /** A second probe, bound to 127.0.0.2. */
  readonly elsewhere: Probe
}

interface Common {
  /** Category of the input. */
  readonly kind: Kind
  readonly group: GroupId
  readonly title: string
  /** Valid setup messages that are sent first, wrapped as configured. Their effects are not compared. */
  readonly before?: readonly Uint8Array[]
  /** The verdicts must differ, for this reason. */
  readonly differs?: DifferenceId
  /** Marks an input that is never sent to Go, for the reason `because`. hearsay's verdict must equal `must`. */
  readonly oursOnly?: { readonly must: string; readonly because: string }
}

/** A case of raw bytes. Multiple inputs are sent separately, in order. */
export interface BytesCase extends Common {
  readonly via: 'packet' | 'stream'
  readonly bytes: Uint8Array | readonly Uint8Array[] | ((ports: Ports) => Uint8Array)
  readonly manner?: Manner['manner']
}

/** A case that runs a script instead of sending fixed bytes. */
export interface ScriptCase extends Common {
  readonly via: 'script'
  readonly play: (session: Session, stage: Stage) => Promise<Verdict>
}

/** A byte case or a script case. */
export type Case = BytesCase | ScriptCase

type Options = Partial<Omit<BytesCase, 'kind' | 'title' | 'bytes' | 'via'>>

/** Creates a datagram case. The default group is `plain`. */
export const packet = (kind: Kind, title: string, bytes: BytesCase['bytes'], options: Options = {}): BytesCase => ({
  kind,
  title,
  bytes,
  via: 'packet',
  group: 'plain',
  ...options,
})

/** Creates a stream case. By default the probe half-closes after the last byte. */
export const stream = (kind: Kind, title: string, bytes: BytesCase['bytes'], options: Options = {}): BytesCase => ({
  kind,
  title,
  bytes,
  via: 'stream',
  group: 'plain',
  ...options,
})

/** Creates a script case. */
export const script = (
  kind: Kind,
  title: string,
  play: ScriptCase['play'],
  options: Partial<Omit<ScriptCase, 'kind' | 'title' | 'play' | 'via'>> = {},
): ScriptCase => ({ kind, title, play, via: 'script', group: 'plain', ...options })

/** Every proper prefix. */
export const prefixes = (bytes: Uint8Array): Uint8Array[] =>
  Array.from(bytes, (_, length) => bytes.subarray(0, length)).filter(({ length }) => length > 0)
