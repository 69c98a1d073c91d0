/** The requests with which the members of a ring with `handover` agree on its layout, and move its data. */
import type { Layout, Seat, Step, Version } from './layout.ts'

/** The name of the request that carries them all. */
export const MOVES_REQUEST = 'hearsay.ring'

/** An instance's part in the decision on the next step, which is single-decree Paxos. */
export interface Vote {
  readonly promised: number
  readonly accepted: { readonly ballot: number; readonly step: Step } | null
}

export interface Progress {
  readonly items: number
  readonly bytes: number
  /** An estimate of the fraction that is done. */
  readonly share?: number
}

export interface Batch {
  readonly bytes: Uint8Array
  readonly sizes: readonly number[]
  readonly isLast: boolean
  /** The number of items that were read for it, including those that the reader has. */
  readonly scannedCount?: number
  /** How long the source's `read` hook has shown no sign of work. */
  readonly stalledMs?: number
  /** Whether the source has yet to repair some of the keys. */
  readonly isBehind?: boolean
}

/** A move for which an instance waits, and which can share its turn. */
export interface Wish {
  readonly kind: 'join' | 'leave'
  readonly id: string
  readonly run: number
  readonly seat: Omit<Seat, 'since' | 'isLacking'> | null
}

/** The requests to an instance, with their results. */
export interface InstanceCalls {
  /** Compares layouts. An instance also reports the generation of its volume, and learns the latest known one. */
  hello: [
    {
      readonly from?: string
      readonly generation?: number
      readonly asksWish?: boolean
      /**
       * The bounds of keys whose writes the instance has missed, and how long ago it missed the last one. With `of`, that
       * other instance has, and the receiver is to tell it.
       */
      readonly missed?: { readonly bounds: readonly number[]; readonly agoMs: number; readonly of?: string }
    },
    { readonly state: State; readonly generation: number; readonly isBehind?: boolean; readonly wish?: Wish | null },
  ]
  /** Asks for a promise, or with `step` for its acceptance. */
  vote: [{ readonly ballot: number; readonly step: Step | null }, Vote & { readonly hasData: boolean }]
  /** Starts the instance's copies, or waits a moment for them. */
  pull: [{ readonly absent: readonly string[] }, Progress & PullOutcome & PullState]
  /** Adds the hashes of items that the reader has to a cursor that is not open yet, which will skip those items. */
  skip: [{ readonly cursor: number; readonly hashes: Uint8Array }, null]
  /** Returns the next items of a cursor, encoded one after the other, perhaps none. `bounds` opens it. */
  read: [
    {
      readonly cursor: number
      readonly bounds: readonly number[] | null
      /** The most items that the reader can write in good time. */
      readonly limit?: number
    },
    Batch | { readonly hookError: string } | 'empty',
  ]
  close: [{ readonly cursor: number }, null]
  /** Makes the instance refuse requests for the keys that it loses, or for all keys, until the next layout. */
  seal: [{ readonly isWhole: boolean }, null]
  /** Waits until the instance has dropped the keys that it has lost. */
  settle: [object, null]
}

/** `starting` means that the instance has data, and has not checked it with its peers yet. */
export type State = 'serving' | 'starting' | 'empty'

export type PullOutcome =
  | { readonly outcome: 'running' | 'done' | 'empty' }
  | { readonly outcome: 'blocked'; readonly missing: readonly string[] }
  | { readonly outcome: 'failed'; readonly reason: string; readonly isOfWrite?: boolean }

export interface PullState {
  /** Whether a hook is at work, which counts as progress. */
  readonly isInHook?: boolean
  /** Names a hook that has held up the copies for several seconds. */
  readonly stalled?: { readonly instance: string; readonly hook: 'read' | 'write' | 'drop' } | null
}

export type Operation = keyof InstanceCalls

export interface InstanceRequest {
  readonly ring: string
  readonly op: Operation
  readonly to: string
  /** The sender's layout. The request is carried out only if the receiver has the same. */
  readonly version: Version | null
  readonly layout?: Layout
  readonly args: unknown
}

export type InstanceResponse =
  | { readonly kind: 'done'; readonly result: unknown }
  /** `layout` is the receiver's, unless that is an earlier one than the sender's. */
  | { readonly kind: 'differs'; readonly layout: Layout | null }
  | { readonly kind: 'absent' }

/** A would-be founder of a ring. */
export interface Founder {
  readonly member: string
  readonly id: string
}

/** The requests to a member, with their results. */
export interface MemberCalls {
  /** Returns the progress of a move that the member runs, or `null` if it does not. */
  driving: [{ readonly run: number }, Progress | null]
  /** Asks for the right to found the ring, or gives it up. Returns who has it, and the member's layout. */
  found: [
    Founder & { readonly isRelease: boolean; readonly layout?: Layout | null },
    { readonly founder: Founder | null; readonly layout: Layout | null; readonly isNew: boolean },
  ]
}

export interface MemberRequest {
  readonly ring: string
  readonly op: keyof MemberCalls
  readonly args: unknown
}
