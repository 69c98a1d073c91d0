/** Turns application calls into state machine requests, and their outcomes into results or errors. */
import { isUint8Array } from 'node:util/types'
import { isInstance, shown, stringOf, whenAborted } from '@hearsay/runtime/internal'
import { aborted, MemberlistError } from '../errors.ts'
import type { Input, Outcome, RequestId } from '../types/inputs-effects.ts'

/**
 * The outcome of gossiping a change to the local member. None of the values guarantees that a peer accepted the change.
 *
 * - `transmitted`: it was sent the configured number of times.
 * - `superseded`: a newer change replaced it first.
 * - `no-peers`: there are no other members.
 * - `timeout`: the wait timed out, and the change is still being sent.
 */
export type SpreadResult = 'transmitted' | 'superseded' | 'no-peers' | 'timeout'

/** The outcome type for a command of the given kind. */
type OutcomeOf<Kind> = Extract<Outcome, { readonly type: Kind }>

interface Waiting {
  readonly resolve: (outcome: Outcome) => void
  readonly reject: (error: Error) => void
}

/** Tracks pending calls. Each is settled exactly once. */
export class Calls {
  // Invariant: every request has a number below `#nextId`.
  readonly #waiting = new Map<RequestId, Waiting>()
  readonly #input: (input: Input) => void
  #nextId = 1

  constructor(input: (input: Input) => void) {
    this.#input = input
  }

  /** Submits a command to the state machine and waits for its outcome, or until `signal` aborts. */
  async ask<Kind extends Outcome['type'] & Input['kind']>(
    command: Omit<Extract<Input, { readonly kind: Kind }>, 'request'> & { readonly kind: Kind },
    signal: AbortSignal | undefined,
  ): Promise<OutcomeOf<Kind>> {
    if ('timeoutMs' in command) assertDuration(command.timeoutMs)
    assertSignal(signal)
    if (signal?.aborted) throw aborted()
    const request = this.#nextId++
    let forget: (() => void) | undefined
    const answered = new Promise<Outcome>((resolve, reject) => {
      forget = signal && whenAborted(signal, () => this.#take(request)?.reject(aborted()))
      this.#waiting.set(request, { resolve, reject })
      this.#input({ ...command, request } as unknown as Input)
    })
    const outcome = await answered.finally(forget)
    if (outcome.type === 'rejected')
      throw new MemberlistError(outcome.code === 'STOPPED' ? 'CLOSED' : outcome.code, outcome.reason)
    return outcome as OutcomeOf<Kind>
  }

  /** Waits for work outside the state machine. The work may never finish, so `end` rejects the returned promise too. */
  during<T>(work: Promise<T>): Promise<T> {
    const request = this.#nextId++
    return new Promise<T>((resolve, reject) => {
      this.#waiting.set(request, { resolve: () => {}, reject })
      work.then(resolve, reject).finally(() => this.#waiting.delete(request))
    })
  }

  /** Resolves a pending call with the state machine's outcome. */
  settle(request: RequestId, outcome: Outcome): void {
    this.#take(request)?.resolve(outcome)
  }

  /** Rejects the call that submitted `input`, if any. */
  fail(input: Input, error: unknown): void {
    if ('request' in input)
      this.#take(input.request)?.reject(isInstance(error, Error) ? error : new Error(stringOf(error)))
  }

  /** Rejects all pending calls. Called when the state machine has stopped. */
  end(error: Error): void {
    for (const request of [...this.#waiting.keys()]) this.#take(request)?.reject(error)
  }

  #take(request: RequestId): Waiting | undefined {
    const waiting = this.#waiting.get(request)
    this.#waiting.delete(request)
    return waiting
  }
}

/* Runtime argument validation for JavaScript callers. Each check throws `INVALID_ARGUMENT`. */

const invalid = (wanted: string, value: unknown): MemberlistError =>
  new MemberlistError('INVALID_ARGUMENT', `${wanted}, not ${shown(value)}`)

/** Throws unless `value` is a non-negative number of milliseconds. `Infinity` is allowed. */
export function assertDuration(value: unknown): void {
  if (typeof value !== 'number' || !(value >= 0)) throw invalid('timeoutMs must be a number of milliseconds', value)
}

export function assertSignal(value: unknown): void {
  if (value !== undefined && !(value instanceof AbortSignal)) throw invalid('signal must be an AbortSignal', value)
}

export function bytes(value: unknown, name: string): Uint8Array {
  // Return a plain Uint8Array view, because Buffer's slice() does not copy.
  if (isUint8Array(value)) return new Uint8Array(value.buffer, value.byteOffset, value.length)
  throw invalid(`${name} must be a Uint8Array, such as new TextEncoder().encode(text)`, value)
}

/** Validates a message payload and returns its bytes. Throws `TOO_LARGE` if it exceeds the size limit. */
export function payloadWithin(value: unknown, mostBytes: number): Uint8Array {
  const payload = bytes(value, 'payload')
  if (payload.length <= mostBytes) return payload
  throw new MemberlistError(
    'TOO_LARGE',
    `the payload is too large: ${payload.length} bytes, and the limit is ${mostBytes}`,
  )
}

/** Returns the member name from a string or from an object with a `name` property. */
export function memberName(value: unknown): string {
  const name = typeof value === 'object' && value !== null ? (value as { readonly name?: unknown }).name : value
  if (typeof name === 'string') return name
  throw invalid('expected a member or a member name', value)
}

export function assertDelegate<T>(value: T): T {
  if (typeof value !== 'object' || value === null) throw invalid('a delegate must be an object', value)
  // Detect a KV store passed instead of its delegate. Every hook is optional, so it would otherwise be accepted and do
  // nothing.
  if ('delegate' in value && typeof value.delegate === 'function' && 'snapshot' in value && !('onMessage' in value))
    throw new MemberlistError(
      'INVALID_ARGUMENT',
      'a store is not a delegate. Pass store.delegate() instead, or call replicate(store, { memberlist }).',
    )
  return value
}

export function seedList(value: unknown): readonly string[] {
  if (!Array.isArray(value)) throw invalid('seeds must be an array of strings', value)
  const wrong = value.findIndex((seed) => typeof seed !== 'string')
  if (wrong < 0) return value
  throw invalid('seeds must be an array of strings', value[wrong])
}
