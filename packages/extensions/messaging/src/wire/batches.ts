/**
 * Batches on the wire: a type, the length, and the frames, which are encrypted if the cluster encrypts. The encryption
 * also covers the connection, the direction and the sequence number of the batch, which prevents replay.
 */
import { concatBytes } from '@hearsay/encoding/internal'
import { dispose, isDisposable, markDisposable } from '@hearsay/runtime/internal'
import { BodyOpener, BodySealer, type Encryption } from '@hearsay/wire'
import { labelBytes } from '@hearsay/wire/internal'
import { BATCH_HEADER_BYTES, MAX_BODY_BYTES, uint32, withHeaderRoom, writeUint32 } from './frames.ts'

const PLAIN = 0
const SEALED = 1

/** The largest batch. It fits one encrypted frame of the maximum size. */
export const MAX_BATCH_BYTES = MAX_BODY_BYTES + 65_536

/** The reason for rejecting a batch. */
export type BatchProblem = 'batch-malformed' | 'batch-too-large' | 'not-encrypted' | 'encrypted' | 'decrypt-failed'

/** The encryption parameters of one connection. Each side contributes random bytes to `connection`. */
export interface Sealing {
  readonly label: string
  readonly encryption: Encryption
  readonly connection: Uint8Array
  readonly isDialler: boolean
}

const COUNT_BYTES = 8

/** The additional authenticated data for the batches of one direction. */
class Context {
  readonly #bytes: Uint8Array
  #count = 0

  constructor({ label, connection }: Sealing, fromDialler: boolean) {
    this.#bytes = concatBytes([
      labelBytes(label),
      connection,
      Uint8Array.of(fromDialler ? 1 : 2),
      new Uint8Array(COUNT_BYTES),
    ])
  }

  next(): Uint8Array {
    const at = this.#bytes.length - COUNT_BYTES
    writeUint32(this.#bytes, at, Math.floor(++this.#count / 2 ** 32))
    writeUint32(this.#bytes, at + 4, this.#count >>> 0)
    return this.#bytes
  }
}

/** The ciphers of both directions of one connection. */
class Ciphers {
  static readonly #bySealing = new WeakMap<Sealing, Ciphers>()

  /** Returns the ciphers that a connection's sealer and reader share, keyed by their `sealing`. */
  static of(sealing: Sealing): Ciphers {
    return Ciphers.#bySealing.getOrInsertComputed(sealing, () => new Ciphers())
  }

  readonly sealer = new BodySealer()
  readonly opener = new BodyOpener()
  #isScheduled = false

  /**
   * Prepares the ciphers for the next batch in each direction after the current write, while the peer is processing it.
   */
  prepareSoon(key: Uint8Array): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    void Promise.resolve().then(() => {
      this.#isScheduled = false
      this.opener.prepare(key)
      this.sealer.prepare(key)
    })
  }
}

/** Frames and encrypts the outgoing batches of one connection. */
export class BatchSealer {
  readonly #sealing: Sealing
  readonly #context: Context
  #ciphers: Ciphers | undefined

  constructor(sealing: Sealing) {
    this.#sealing = sealing
    this.#context = new Context(sealing, sealing.isDialler)
  }

  /** Builds a batch from the frames of a `BatchWriter`, which it disposes of. */
  seal(frames: Uint8Array): Uint8Array {
    const { keyring, verifyOutgoing } = this.#sealing.encryption
    const key = verifyOutgoing === false ? undefined : keyring.primary
    const context = this.#context.next()
    const batch = key ? this.#encrypt(frames, key, context) : withHeaderRoom(frames)
    batch[0] = key ? SEALED : PLAIN
    writeUint32(batch, 1, batch.length - BATCH_HEADER_BYTES)
    if (key || isDisposable(frames)) markDisposable(batch)
    if (key) dispose(frames)
    return batch
  }

  #encrypt(frames: Uint8Array, key: Uint8Array, context: Uint8Array): Uint8Array {
    this.#ciphers ??= Ciphers.of(this.#sealing)
    this.#ciphers.prepareSoon(key)
    return this.#ciphers.sealer.seal(frames, key, context, BATCH_HEADER_BYTES)
  }
}

const noBytes = new Uint8Array(0)

/** Reassembles and decrypts the incoming batches of one connection. */
export class BatchReader {
  readonly #sealing: Sealing
  readonly #context: Context
  #ciphers: Ciphers | undefined
  /** The buffered start of an incomplete batch. */
  #held: Uint8Array = noBytes
  #length = 0

  constructor(sealing: Sealing) {
    this.#sealing = sealing
    this.#context = new Context(sealing, !sealing.isDialler)
  }

  /** The memory used by the partially received batch, in bytes. */
  get heldBytes(): number {
    return this.#held.length
  }

  /**
   * Passes the frames of each complete batch to the callback. Returns a problem for invalid input, after which the
   * reader must not be used. Disposes of `bytes`, unless frames are views of it.
   */
  read(bytes: Uint8Array, take: (frames: Uint8Array) => void): BatchProblem | undefined {
    let at = 0
    // Completes the buffered batch first: its header, and then its body.
    while (this.#length > 0 && at < bytes.length) {
      const end = at + this.#wantedBytes() - this.#length
      this.#hold(bytes.subarray(at, end))
      at = Math.min(end, bytes.length)
      if (this.#wantedBytes() > BATCH_HEADER_BYTES + MAX_BATCH_BYTES) {
        // Clears the buffer, so that the drop is not also counted as an unfinished batch.
        this.#held = noBytes
        this.#length = 0
        return 'batch-too-large'
      }
      if (this.#length < this.#wantedBytes()) continue
      const batch = this.#held
      const sizeBytes = this.#length
      this.#held = noBytes
      this.#length = 0
      const frames = this.#open(batch, 0, sizeBytes)
      if (typeof frames === 'string') return frames
      if (batch[0] === SEALED) dispose(batch)
      take(markDisposable(frames))
    }
    let hasViews = false
    while (bytes.length - at >= BATCH_HEADER_BYTES) {
      const sizeBytes = BATCH_HEADER_BYTES + uint32(bytes, at + 1)
      if (sizeBytes > BATCH_HEADER_BYTES + MAX_BATCH_BYTES) return 'batch-too-large'
      if (at + sizeBytes > bytes.length) break
      const frames = this.#open(bytes, at, sizeBytes)
      if (typeof frames === 'string') return frames
      if (bytes[at] === SEALED) markDisposable(frames)
      else hasViews = true
      take(frames)
      at += sizeBytes
    }
    if (at < bytes.length) this.#hold(bytes.subarray(at))
    if (!hasViews) dispose(bytes)
    return undefined
  }

  /** Returns the frames of the batch at an offset. */
  #open(bytes: Uint8Array, at: number, sizeBytes: number): Uint8Array | BatchProblem {
    const type = bytes[at]
    // A plain Uint8Array, because Buffer's slice() does not copy.
    const body = new Uint8Array(
      bytes.buffer,
      bytes.byteOffset + at + BATCH_HEADER_BYTES,
      sizeBytes - BATCH_HEADER_BYTES,
    )
    const { keyring, verifyIncoming } = this.#sealing.encryption
    const context = this.#context.next()
    if (type === SEALED) {
      if (keyring.size === 0) return 'encrypted'
      this.#ciphers ??= Ciphers.of(this.#sealing)
      return this.#ciphers.opener.open(body, keyring.keys(), context) ?? 'decrypt-failed'
    }
    if (type !== PLAIN) return 'batch-malformed'
    return keyring.size > 0 && verifyIncoming !== false ? 'not-encrypted' : body
  }

  #wantedBytes(): number {
    return BATCH_HEADER_BYTES + (this.#length < BATCH_HEADER_BYTES ? 0 : uint32(this.#held, 1))
  }

  /**
   * Buffers part of a batch. Allocates at most twice the received bytes, so that a declared length alone cannot force a
   * large allocation. A batch that spans two reads usually needs only one buffer.
   */
  #hold(bytes: Uint8Array): void {
    const length = this.#length + bytes.length
    if (length > this.#held.length) {
      const start = this.#length === 0 ? bytes : this.#held
      const wantedBytes = BATCH_HEADER_BYTES + (start.length < BATCH_HEADER_BYTES ? 0 : uint32(start, 1))
      // Not zeroed: only the first `length` bytes are read.
      const larger = Buffer.allocUnsafeSlow(Math.min(2 * length, wantedBytes))
      larger.set(this.#held.subarray(0, this.#length))
      dispose(this.#held)
      this.#held = markDisposable(larger)
    }
    this.#held.set(bytes, this.#length)
    this.#length = length
  }
}
