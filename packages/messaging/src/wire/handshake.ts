/**
 * The handshake carries the protocol version, a random process ID, random bytes for the encryption context, and feature
 * flags.
 */
import { concatBytes, toHex } from '@hearsay/encoding'
import { randomBytes } from '../system.ts'

const VERSION = 1
/**
 * The version byte in the handshake of a relay stream (hop). Releases without relaying reject it as an unknown version.
 */
const HOP_VERSION = 0x81
const HOP_HELLO_BYTES = 1 + 16
/** The flag in the byte that follows the other fields of a hop's handshake. */
const HAS_PATH_TESTS = 1
/** The first byte of the notice by which a stopping process reports undelivered messages without a connection. */
const LOSS_NOTICE = 0x82
/** The first byte of the notice by which a running process reports messages that it will deliver once it reconnects. */
const BACKLOG_NOTICE = 0x84
const RUN_BYTES = 8
const HELLO_BYTES = 1 + RUN_BYTES + 16

/**
 * Flags in the feature byte, which follows the other handshake fields. A hello without that byte offers no features.
 */
const CARRIES_PACKETS = 1
const HAS_SESSIONS = 2
const HAS_HEADERS = 4
/** This flag is inverted, because releases that predate it do have a store. */
const LACKS_STORE = 8
const HAS_CLOCKS = 16
const HAS_RING_KEYS = 32
const HAS_RING_RULES = 64

/** Creates the handshake messages (hellos) of the local process. */
export class Handshake {
  readonly #run = randomBytes(RUN_BYTES)
  readonly #features: Uint8Array

  constructor({ carriesPackets, lacksStore }: { readonly carriesPackets: boolean; readonly lacksStore: boolean }) {
    this.#features = Uint8Array.of(
      HAS_SESSIONS |
        HAS_HEADERS |
        HAS_RING_KEYS |
        HAS_RING_RULES |
        (carriesPackets ? CARRIES_PACKETS : 0) |
        (lacksStore ? LACKS_STORE : 0),
    )
  }

  /** Offers store frames on later connections. */
  offerStore(): void {
    this.#features[0]! &= ~LACKS_STORE
  }

  /** Offers clock frames on later connections. */
  offerClocks(): void {
    this.#features[0]! |= HAS_CLOCKS
  }

  notice(kind: NoticeKind): Uint8Array {
    return concatBytes([Uint8Array.of(kind === 'loss' ? LOSS_NOTICE : BACKLOG_NOTICE), this.#run])
  }

  newHello(): Uint8Array {
    return concatBytes([Uint8Array.of(VERSION), this.#run, randomBytes(HELLO_BYTES - 1 - RUN_BYTES), this.#features])
  }
}

export const isHello = (hello: Uint8Array): boolean => hello[0] === VERSION && hello.length >= HELLO_BYTES

export type NoticeKind = 'loss' | 'backlog'

export function noticeKindOf(notice: Uint8Array): NoticeKind | undefined {
  if (notice.length <= RUN_BYTES) return undefined
  return notice[0] === LOSS_NOTICE ? 'loss' : notice[0] === BACKLOG_NOTICE ? 'backlog' : undefined
}

export const newHopHello = (): Uint8Array =>
  concatBytes([Uint8Array.of(HOP_VERSION), randomBytes(HOP_HELLO_BYTES - 1), Uint8Array.of(HAS_PATH_TESTS)])

export const isHopHello = (hello: Uint8Array): boolean => hello[0] === HOP_VERSION && hello.length >= HOP_HELLO_BYTES

/** Whether the sender of a hop's hello accepts the frames `echo` and `black-hole`. */
export const hasPathTests = (hello: Uint8Array): boolean => ((hello[HOP_HELLO_BYTES] ?? 0) & HAS_PATH_TESTS) !== 0

const flagsOf = (hello: Uint8Array): number => hello[HELLO_BYTES] ?? 0

/** Whether the sender of a hello accepts packet frames. */
export const carriesPackets = (hello: Uint8Array): boolean => (flagsOf(hello) & CARRIES_PACKETS) !== 0

/** Whether the sender of a hello resumes its session on a new connection. */
export const hasSessions = (hello: Uint8Array): boolean => (flagsOf(hello) & HAS_SESSIONS) !== 0

/** What both sides of a connection support. Each of the first four features requires the one before it. */
export interface Features {
  /** A session resumes on a new connection. */
  readonly hasSessions?: boolean
  /** Requests may have headers. */
  readonly hasHeaders?: boolean
  /** Requests may have a ring key. */
  readonly hasRingKeys?: boolean
  /** A ring key may come with the caller's ring options. */
  readonly hasRingRules?: boolean
  /** Clock frames are answered. */
  readonly hasClocks?: boolean
  /** The other side discards store frames, whatever this one does. */
  readonly lacksStore?: boolean
}

export function featuresOf(hello: Uint8Array, ownHello: Uint8Array): Features {
  const share = (flags: number): boolean => (flagsOf(hello) & flagsOf(ownHello) & flags) === flags
  return {
    hasSessions: share(HAS_SESSIONS),
    hasHeaders: share(HAS_SESSIONS | HAS_HEADERS),
    hasRingKeys: share(HAS_SESSIONS | HAS_HEADERS | HAS_RING_KEYS),
    hasRingRules: share(HAS_SESSIONS | HAS_HEADERS | HAS_RING_KEYS | HAS_RING_RULES),
    hasClocks: share(HAS_CLOCKS),
    lacksStore: (flagsOf(hello) & LACKS_STORE) !== 0,
  }
}

/** Returns the ID of the process that sent a hello or a loss notice. */
export const runOf = (hello: Uint8Array): string => toHex(hello.subarray(1, 1 + RUN_BYTES))
