/** A fingerprint of a run. Barring hash collisions, two runs have the same fingerprint only if they were identical. */
import { type Effect, type Input, mixed, type Outcome } from '@hearsay/membership/internal'
import type { PacketMessage, Part, StreamMessage } from '@hearsay/wire'

/**
 * An order-sensitive hash of the integers and strings that describe a run. It mixes two 32-bit lanes and does not
 * depend on number formatting or map order, so it is the same in every process and Node.js version.
 */
export class Trace {
  /** Number of records. */
  count = 0
  #low = 0x2545f491
  #high = 0x4f6cdd1d

  /** Hashes the low 32 bits of an integer. */
  number(value: number): void {
    const word = value | 0
    const low = Math.imul((this.#low ^ word) + 0x7ed55d16, 0xcc9e2d51)
    const high = Math.imul(this.#high + (word ^ (low >>> 15)), 0x1b873593)
    this.#low = (low << 13) | (low >>> 19)
    this.#high = (high ^ (high >>> 16)) + this.#low
    this.#high |= 0
  }

  text(value: string): void {
    const { length } = value
    this.number(length)
    // Hash two characters at a time. Reading past the end yields 0.
    for (let at = 0; at < length; at += 2) this.number((value.charCodeAt(at) << 16) | value.charCodeAt(at + 1))
  }

  /** Hashes bytes. `null` and an empty array are equivalent, since members treat them alike. */
  bytes(value: Uint8Array | null): void {
    if (value === null) return this.number(0)
    const { length } = value
    this.number(length)
    // Hash four bytes at a time. Reading past the end yields 0.
    for (let at = 0; at < length; at += 4)
      this.number((value[at]! << 24) | (value[at + 1]! << 16) | (value[at + 2]! << 8) | value[at + 3]!)
  }

  /** Hashes several values in order. */
  add(...values: readonly (number | string | Uint8Array | null)[]): void {
    for (const value of values)
      if (typeof value === 'number') this.number(value)
      else if (typeof value === 'string') this.text(value)
      else this.bytes(value)
  }

  /** Starts a record with its time in world ticks, its subject and its kind. */
  begin(ticks: number, who: number, what: number): void {
    this.count++
    const high = Math.floor(ticks / 2 ** 32)
    this.number(ticks - high * 2 ** 32)
    this.number(high)
    this.number(who)
    this.number(what)
  }

  /** Returns the hash as 16 hexadecimal digits. */
  hash(): string {
    return hex(mixed(this.#low ^ this.#high)) + hex(mixed(this.#high + Math.imul(this.#low, 0x9e3779b1) + this.count))
  }
}

const hex = (word: number): string => word.toString(16).padStart(8, '0')

/*
 * The trace covers the full content of inputs, and the parts of effects that inputs do not imply. For a push/pull it
 * covers only the number of member entries, because hashing them would dominate the run time of a large cluster.
 */

/**
 * Maps a word from a fixed vocabulary to a number. Length, first letter and last letter are enough to distinguish the
 * words.
 */
const code = (word: string): number =>
  (word.length << 16) | (word.charCodeAt(0) << 8) | word.charCodeAt(word.length - 1)

/** Records the content of an input, and returns the numeric code of its kind. */
export function inputRecord(trace: Trace, input: Input): number {
  if ('request' in input) trace.number(input.request)
  if ('exchange' in input) trace.number(input.exchange)
  if (input.kind === 'packet')
    for (let at = 0; at < input.messages.length; at++) messageRecord(trace, input.messages[at]!)
  else contentRecord(trace, input)
  return code(input.kind)
}

function contentRecord(trace: Trace, input: Input): void {
  switch (input.kind) {
    case 'stream-request':
    case 'stream-reply':
      return messageRecord(trace, input.message)
    case 'stream-failed':
      return trace.number(Number(input.contacted))
    case 'lag':
      return trace.number(Math.round(input.lagMs * 1024))
    case 'join':
      return trace.add(...input.addresses)
    case 'leave':
      return trace.text(`${input.timeoutMs}`)
    case 'update-meta':
      return trace.bytes(input.meta)
    case 'broadcast':
      return trace.add(input.item.class, input.item.key, ...input.item.names, input.item.payload)
    case 'send':
      return trace.add(input.to, input.payload)
    case 'ping':
      return trace.add(input.node, input.address)
  }
}

function messageRecord(trace: Trace, message: PacketMessage | StreamMessage): void {
  trace.number(code(message.type))
  if ('seqNo' in message) trace.number(message.seqNo)
  if ('incarnation' in message) trace.number(message.incarnation)
  if ('node' in message) trace.text(message.node)
  switch (message.type) {
    case 'ack':
    case 'user':
      return trace.bytes(message.payload)
    case 'indirect-ping':
      return trace.add(message.target, message.port)
    case 'suspect':
    case 'dead':
      return trace.text(message.from)
    case 'alive':
      return trace.add(message.address, message.port, message.meta)
    case 'push-pull':
      return trace.add(message.nodes.length, message.userState)
  }
}

/** Records the receiver and the size of a packet. Its content is recorded when it is read. */
export function packetRecord(trace: Trace, to: number, parts: readonly Part[]): void {
  trace.number(to)
  trace.number(parts.length)
  let sizeBytes = 0
  for (let at = 0; at < parts.length; at++) sizeBytes += parts[at]!.sizeBytes
  trace.number(sizeBytes)
}

/**
 * Records an effect other than a packet. `ignored` effects are left out, because overlay tables skip redundant entries.
 */
export function effectRecord(trace: Trace, effect: Effect): void {
  if (effect.kind === 'ignored') return
  trace.number(code(effect.kind))
  switch (effect.kind) {
    case 'event': {
      const { type, member } = effect.event
      return trace.add(code(type), member.name, member.incarnation, member.address, member.meta)
    }
    case 'open-stream':
      return trace.add(effect.to, code(effect.message.type))
    case 'settle':
      trace.number(effect.request)
      return outcomeRecord(trace, effect.outcome)
    case 'health':
      return trace.number(effect.score)
    case 'user-message':
      return trace.number(effect.payload.length)
    case 'remote-state':
      return trace.number(effect.state.length)
  }
}

function outcomeRecord(trace: Trace, outcome: Outcome): void {
  trace.number(code(outcome.type))
  if ('result' in outcome) trace.text(outcome.result)
  else if (outcome.type === 'rejected') trace.text(outcome.code)
  else for (const { address, ok } of outcome.seeds) trace.text(ok ? address : `not ${address}`)
}
