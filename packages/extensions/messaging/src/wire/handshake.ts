/**
 * The handshake carries the protocol version, a random process ID, random bytes for the encryption context, and feature
 * flags.
 */

import { concatBytes } from '@hearsay/encoding/internal'
import { randomBytes } from '../system.ts'

const VERSION = 1
/** The version byte in the handshake of a relay stream (hop). */
const HOP_VERSION = 0x81
const HOP_HELLO_BYTES = 1 + 16
/** The first byte of the notice by which a stopping process reports undelivered messages without a connection. */
const LOSS_NOTICE = 0x82
/** The first byte of the notice by which a running process reports messages that it will deliver once it reconnects. */
const BACKLOG_NOTICE = 0x84
const RUN_BYTES = 8
const HELLO_BYTES = 1 + RUN_BYTES + 16

/** Flags in the feature byte, which follows the other fields. Unknown flags and further bytes are ignored. */
const CARRIES_PACKETS = 1
const LACKS_STORE = 8
const HAS_CLOCKS = 16
const ORDERS_WRITES = 128
/** The flags that every member must offer: sessions, headers, and ring keys with their rules. */
const BASELINE = 2 | 4 | 32 | 64

/** Creates the handshake messages (hellos) of the local process. */
export class Handshake {
  readonly #run = randomBytes(RUN_BYTES)
  readonly #features: Uint8Array

  constructor({ carriesPackets, lacksStore }: { readonly carriesPackets: boolean; readonly lacksStore: boolean }) {
    this.#features = Uint8Array.of(BASELINE | (carriesPackets ? CARRIES_PACKETS : 0) | (lacksStore ? LACKS_STORE : 0))
  }

  /** Offers store frames on later connections. */
  offerStore(): void {
    this.#features[0]! &= ~LACKS_STORE
  }

  /** Offers clock frames on later connections. */
  offerClocks(): void {
    this.#features[0]! |= HAS_CLOCKS
  }

  /** Offers, on later connections, to merge the writes that precede a call. */
  offerWriteOrder(): void {
    this.#features[0]! |= ORDERS_WRITES
  }

  notice(kind: NoticeKind): Uint8Array {
    return concatBytes([Uint8Array.of(kind === 'loss' ? LOSS_NOTICE : BACKLOG_NOTICE), this.#run])
  }

  newHello(): Uint8Array {
    return concatBytes([Uint8Array.of(VERSION), this.#run, randomBytes(HELLO_BYTES - 1 - RUN_BYTES), this.#features])
  }
}

/** Whether the sender of a hello speaks this protocol. */
export const isHello = (hello: Uint8Array): boolean => hello[0] === VERSION && (flagsOf(hello) & BASELINE) === BASELINE

export type NoticeKind = 'loss' | 'backlog'

export function noticeKindOf(notice: Uint8Array): NoticeKind | undefined {
  if (notice.length <= RUN_BYTES) return undefined
  return notice[0] === LOSS_NOTICE ? 'loss' : notice[0] === BACKLOG_NOTICE ? 'backlog' : undefined
}

export const newHopHello = (): Uint8Array => concatBytes([Uint8Array.of(HOP_VERSION), randomBytes(HOP_HELLO_BYTES - 1)])

export const isHopHello = (hello: Uint8Array): boolean => hello[0] === HOP_VERSION && hello.length >= HOP_HELLO_BYTES

const flagsOf = (hello: Uint8Array): number => hello[HELLO_BYTES] ?? 0

/** Whether the sender of a hello accepts packet frames. */
export const carriesPackets = (hello: Uint8Array): boolean => (flagsOf(hello) & CARRIES_PACKETS) !== 0

/** The optional features of a connection. */
export interface Features {
  /** Clock frames are answered. */
  readonly hasClocks?: boolean
  /** The other side discards store frames, whatever this one does. */
  readonly lacksStore?: boolean
  /** Both sides send their earlier writes ahead of a call. */
  readonly ordersWrites?: boolean
}

export function featuresOf(hello: Uint8Array, ownHello: Uint8Array): Features {
  return {
    hasClocks: (flagsOf(hello) & flagsOf(ownHello) & HAS_CLOCKS) !== 0,
    lacksStore: (flagsOf(hello) & LACKS_STORE) !== 0,
    ordersWrites: (flagsOf(hello) & flagsOf(ownHello) & ORDERS_WRITES) !== 0,
  }
}

/** Returns the ID of the process that sent a hello or a loss notice. */
export const runOf = (hello: Uint8Array): string => hello.subarray(1, 1 + RUN_BYTES).toHex()
