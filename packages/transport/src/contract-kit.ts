/** Helpers for the contract tests: a pair of recording transports, and polling with a timeout. */
import assert from 'node:assert/strict'
import { nodeClock, pause as pauseOn } from '@hearsay/runtime/internal'
import type { Address, Listening, StreamHandler, Transport, TransportDropReason, TransportStream } from './transport.ts'

/** Two transports that can reach each other. `cleanup` is called after both were closed. */
export interface TransportPair {
  readonly a: Transport
  readonly b: Transport
  cleanup(): Promise<void>
}

export type MakeTransports = () => Promise<TransportPair>

/** The test framework functions that the contract tests use. */
export interface ContractTest {
  describe(title: string, body: () => void): unknown
  it(title: string, body: () => Promise<void>): unknown
}

/** Timeout for every expected event, long enough for a slow machine. */
export const WAIT_TIMEOUT_MS = 30_000

/** A listening transport and its recorded events. */
export interface Side {
  readonly transport: Transport
  readonly listening: Listening
  readonly packets: { readonly from: Address; readonly bytes: Uint8Array }[]
  readonly drops: { readonly reason: TransportDropReason; readonly peer: Address | undefined }[]
  readonly accepted: RecordedStream[]
  readonly guard: Guard
  /** Receives accepted streams. A test may replace it. */
  onStream: (stream: TransportStream) => RecordedStream
}

/** Runs a test body with two listening transports, and closes them afterwards. */
export async function withPair(make: MakeTransports, body: (a: Side, b: Side) => Promise<void>): Promise<void> {
  const pair = await make()
  try {
    const a = await listen(pair.a)
    const b = await listen(pair.b)
    await body(a, b)
    a.guard.check()
    b.guard.check()
  } finally {
    await Promise.all([pair.a.close(), pair.b.close()])
    await pair.cleanup()
  }
}

export async function listen(transport: Transport): Promise<Side> {
  const guard = new Guard()
  const side: Omit<Side, 'listening'> = {
    transport,
    packets: [],
    drops: [],
    accepted: [],
    guard,
    onStream: (stream) => record(stream, guard),
  }
  const listening = await transport.listen({
    onPacket(from, bytes) {
      guard.called('onPacket')
      side.packets.push({ from, bytes })
    },
    onStream(stream) {
      guard.called('onStream')
      side.accepted.push(side.onStream(stream))
    },
    onDrop(reason, peer) {
      guard.called('onDrop')
      side.drops.push({ reason, peer })
    },
  })
  return Object.assign(side, { listening })
}

/** Detects handlers that are called from inside a method of their transport. */
export class Guard {
  #inside: string | undefined
  // Invariant: once set, it never changes.
  #broken: string | undefined

  /** Runs a transport method, during which no handler may be called. */
  during<T>(method: string, run: () => T): T {
    this.#inside = method
    try {
      return run()
    } finally {
      this.#inside = undefined
    }
  }

  /** Records a violation if a transport method is running. Every handler must call this first. */
  called(handler: string): void {
    if (this.#inside !== undefined) this.#broken ??= `${handler} was called from inside ${this.#inside}`
  }

  check(): void {
    assert.equal(this.#broken, undefined)
  }
}

/** A stream and its recorded events. */
export interface RecordedStream {
  readonly stream: TransportStream
  readonly chunks: Uint8Array[]
  receivedBytes: number
  ends: number
  readonly closes: (Error | undefined)[]
  /** Number of handler calls made after `onClose`. */
  late: number
}

/** Starts receiving from a stream, records each event, and then forwards it to the optional handler. */
export function record(stream: TransportStream, guard: Guard, handler: Partial<StreamHandler> = {}): RecordedStream {
  const recorded: RecordedStream = { stream, chunks: [], receivedBytes: 0, ends: 0, closes: [], late: 0 }
  const noteCall = (name: string) => {
    guard.called(name)
    if (recorded.closes.length > 0) recorded.late++
  }
  guard.during('receive', () =>
    stream.receive({
      onData(chunk) {
        noteCall('onData')
        recorded.chunks.push(chunk)
        recorded.receivedBytes += chunk.length
        handler.onData?.(chunk)
      },
      onEnd() {
        noteCall('onEnd')
        recorded.ends++
        handler.onEnd?.()
      },
      onClose(error) {
        noteCall('onClose')
        recorded.closes.push(error)
        handler.onClose?.(error)
      },
    }),
  )
  return recorded
}

export async function dial(from: Side, to: Side): Promise<RecordedStream> {
  const stream = await from.transport.dial(to.listening.advertised, { timeoutMs: WAIT_TIMEOUT_MS })
  return record(stream, from.guard)
}

/** Opens a stream and returns both of its ends. */
export async function streamPair(a: Side, b: Side): Promise<[RecordedStream, RecordedStream]> {
  const before = b.accepted.length
  const near = await dial(a, b)
  // A transport may accept a stream only when its first byte arrives.
  near.stream.write(Uint8Array.of(0))
  await eventually('the stream is accepted', () => (b.accepted[before]?.receivedBytes ?? 0) > 0)
  const far = b.accepted[before]!
  far.chunks.length = 0
  far.receivedBytes = 0
  return [near, far]
}

/** Polls until `condition` holds, and fails after {@link WAIT_TIMEOUT_MS}. */
export async function eventually(what: string, condition: () => boolean): Promise<void> {
  for (let waitedMs = 0; !condition(); waitedMs += 5) {
    assert.ok(waitedMs < WAIT_TIMEOUT_MS, `timed out waiting until ${what}`)
    await pause(5)
  }
}

export const pause = (delayMs: number): Promise<void> => pauseOn(nodeClock, delayMs)

/** Sends a packet, with retries, until it arrives. */
export async function deliver(from: Side, to: Side, packet: Uint8Array): Promise<Side['packets'][number]> {
  const before = to.packets.length
  for (let attempt = 0; attempt < 5 && to.packets.length === before; attempt++) {
    from.guard.during('send', () => from.transport.send(to.listening.advertised, packet, 'gossip'))
    for (let waitedMs = 0; waitedMs < WAIT_TIMEOUT_MS / 5 && to.packets.length === before; waitedMs += 5) await pause(5)
  }
  assert.ok(to.packets.length > before, `a packet of ${packet.length} bytes did not arrive`)
  return to.packets[before]!
}

/** Returns deterministic pseudo-random bytes, so that lost or reordered data is detected. */
export function pattern(sizeBytes: number, seed = 1): Uint8Array {
  const bytes = new Uint8Array(sizeBytes)
  let state = seed
  for (let i = 0; i < sizeBytes; i++) {
    state = (Math.imul(state, 1103515245) + 12345) >>> 0
    bytes[i] = state >>> 16
  }
  return bytes
}

/** Asserts that two byte arrays are equal. Reports only the first difference, since they may be a megabyte long. */
export function assertSameBytes(actual: Uint8Array, expected: Uint8Array): void {
  assert.equal(actual.length, expected.length, 'length')
  const differs = expected.findIndex((byte, i) => byte !== actual[i])
  assert.equal(differs, -1, `byte ${differs} differs`)
}
