/** The metadata column of the member table. */
import { invariant, sumOf } from '@hearsay/runtime/internal'
import { capacityFor, grown } from './column-growth.ts'

const noBytes = new Uint8Array(0)

const INITIAL_BYTES = 1024

/**
 * Stores the metadata of all records in one buffer, since an object per record would outweigh its content. At most
 * 65,535 bytes each.
 */
export class MetaColumn {
  #offsets: Uint32Array<ArrayBuffer> = new Uint32Array(0)
  #lengths: Uint16Array<ArrayBuffer> = new Uint16Array(0)
  #bytes: Uint8Array<ArrayBuffer> = new Uint8Array(INITIAL_BYTES)
  // Invariant: `#end` is the sum of `#lengths` and `#garbage`, and lies within `#bytes`.
  #end = 0
  #garbage = 0

  /** Grows the storage to hold indices below `capacity`. */
  resize(capacity: number): void {
    this.#offsets = grown(this.#offsets, new Uint32Array(capacity))
    this.#lengths = grown(this.#lengths, new Uint16Array(capacity))
  }

  /** Returns a view of the metadata, valid until the next `set`. */
  get(index: number): Uint8Array {
    const length = this.#lengths[index]!
    if (length === 0) return noBytes
    const offset = this.#offsets[index]!
    return this.#bytes.subarray(offset, offset + length)
  }

  has(index: number, value: Uint8Array): boolean {
    const length = this.#lengths[index]!
    if (length !== value.length) return false
    const offset = this.#offsets[index]!
    for (let at = 0; at < length; at++) if (this.#bytes[offset + at] !== value[at]) return false
    return true
  }

  set(index: number, value: Uint8Array): void {
    const length = this.#lengths[index]!
    if (value.length > length) {
      this.#garbage += length
      this.#lengths[index] = 0
      this.#reserve(value.length)
      this.#offsets[index] = this.#end
      this.#end += value.length
    } else this.#garbage += length - value.length
    this.#lengths[index] = value.length
    this.#bytes.set(value, this.#offsets[index]!)
  }

  /** @internal */
  assertInvariants(): void {
    invariant(
      this.#end === sumOf(this.#lengths, (length) => length) + this.#garbage,
      '#end covers metadata and garbage',
    )
    invariant(this.#end <= this.#bytes.length, '#end lies within #bytes')
  }

  #reserve(sizeBytes: number): void {
    if (this.#end + sizeBytes <= this.#bytes.length) return
    const target = new Uint8Array(capacityFor(this.#end - this.#garbage + sizeBytes))
    if (this.#garbage > 0) this.#compact(target)
    else target.set(this.#bytes.subarray(0, this.#end))
    this.#bytes = target
  }

  /** Copies the live metadata into `target`, dropping the garbage. */
  #compact(target: Uint8Array): void {
    let end = 0
    for (let index = 0; index < this.#lengths.length; index++) {
      const value = this.get(index)
      target.set(value, end)
      this.#offsets[index] = end
      end += value.length
    }
    this.#end = end
    this.#garbage = 0
  }
}
