/** Output and state of a member under test, in a format shared by the Go and hearsay members. */
import type { NodeState, PacketMessage, StreamMessage } from '@hearsay/wire'

/** A decoded packet that the member sent. */
export interface SentPacket {
  readonly atMs: number
  readonly to: string
  readonly messages: readonly PacketMessage[]
  /** Whether the packet has a checksum. */
  readonly checksum: boolean
}

/** A stream that the member opened. */
export interface Dial {
  /** Identifies the stream in `answer`. */
  readonly id: number
  readonly atMs: number
  readonly to: string
  /** The request, or `undefined` if the connection was refused or the bytes are not a message. */
  readonly message: StreamMessage | undefined
}

/** An event delivered to the application. */
export interface Told {
  readonly atMs: number
  readonly type: 'join' | 'update' | 'leave' | 'conflict' | 'message' | 'state' | 'finished' | 'ping-complete'
  /** Event details, normalized for comparison. */
  readonly detail: string
}

/** The member's record of one name, observed without sending it a request. */
export interface Belief {
  readonly name: string
  /** As in a push/pull: 0 alive, 1 suspect, 2 dead, 3 left. */
  readonly state: number
  readonly incarnation: number
}

/**
 * The member's output since the last observation, and its current state. Times are on the member's clock, relative to
 * its start.
 */
export interface Observation {
  readonly nowMs: number
  readonly packets: readonly SentPacket[]
  readonly dials: readonly Dial[]
  /** The member's replies on inbound streams. */
  readonly replies: readonly (StreamMessage | undefined)[]
  readonly told: readonly Told[]
  readonly beliefs: readonly Belief[]
  /** The member table as sent in a push/pull reply. Empty if the member's periodic loops are running. */
  readonly state: readonly NodeState[]
  readonly health: number
  /** Keys of messages that the queue lost. */
  readonly lost: readonly string[]
  /** Whether the queue's ids restarted while it held messages with higher ids. */
  readonly isRenumbered: boolean
  /** Diagnostics: the Go library's log, or the hearsay guards that ignored a message. */
  readonly notes: readonly string[]
}

/** Configuration of a member. Bytes are hex strings, so that a sequence is plain JSON. */
export interface MemberSettings {
  readonly name: string
  /** IP address of 4 or 16 bytes. */
  readonly address: string
  readonly port: number
  readonly meta: string
  readonly localState: string
  readonly ackPayload: string
  /** Whether an alive, a merge and a ping hook are installed. */
  readonly hasHooks: boolean
  /** The alive hook refuses this name. Default: none. */
  readonly refuseAlive: string
  /** The merge hook refuses a state with this name in it. Default: none. */
  readonly refuseMerge: string
  readonly deadNodeReclaimMs: number
  /** Maximum packet size, in bytes. */
  readonly packetBytes: number
  /** Whether the periodic loops run, with the LAN preset's intervals. */
  readonly runsLoops: boolean
  readonly withoutLoops: readonly ('gossip' | 'pushPull')[]
}

/** A member under test. Commands are issued one at a time, and each resolves to the resulting observation. */
export interface Subject {
  /** The observation taken at startup. */
  readonly born: Observation
  /** Delivers one packet to the member. */
  packet(from: string, bytes: Uint8Array): Promise<Observation>
  /** Opens a stream, writes a request, and reads to the end. */
  stream(bytes: Uint8Array): Promise<Observation>
  /** Replies on a stream that the member opened, and closes it. Empty `bytes` close it without a reply. */
  answer(dial: Dial, bytes: Uint8Array): Promise<Observation>
  /** From now on, dials to these addresses are refused, and only to these. */
  refuse(addresses: readonly string[]): Promise<Observation>
  /** Starts a push/pull, as a join does. */
  join(to: string): Promise<Observation>
  /** Runs one gossip round. */
  gossip(): Promise<Observation>
  ping(node: string, to: string): Promise<Observation>
  updateMeta(meta: Uint8Array): Promise<Observation>
  leave(): Promise<Observation>
  send(node: string, payload: Uint8Array, reliable: boolean): Promise<Observation>
  /** Advances the clock without stopping for due timers. */
  wait(untilMs: number): Promise<Observation>
  /** Advances the clock until the member produces output or changes state, or until `untilMs`. */
  advance(untilMs: number): Promise<Observation>
  close(): Promise<void>
}
