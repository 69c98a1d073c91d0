/** Failures that the fuzzer detects. */

/** The kind of decoder or memory invariant that was violated. */
export type FindingKind =
  | 'escape' // an unexpected exception escaped
  | 'wrong-message' // a message was read that was not sent, or one that was sent was not read
  | 'too-many' // more messages and drops than any packet may produce
  | 'too-much' // more memory or work than the input may cost
  | 'odd-outcome' // an outcome that violates the contract
  | 'chunking' // the result depends on how the input is split into chunks
  | 'growth' // a memory leak

/** The input that caused a finding. */
export interface Evidence {
  readonly stage: string
  readonly input: Uint8Array
  /** The name of the receiver, or the stream role, with which the input was read. */
  readonly as: string
}

/** An invariant violation, with the input that caused it. */
export class Finding extends Error {
  readonly kind: FindingKind
  readonly evidence: Evidence | undefined

  constructor(kind: FindingKind, message: string, evidence?: Evidence, options?: ErrorOptions) {
    super(message, options)
    this.name = 'Finding'
    this.kind = kind
    // Copies the input, because the generators reuse their buffers.
    this.evidence = evidence && { ...evidence, input: evidence.input.slice() }
  }
}
