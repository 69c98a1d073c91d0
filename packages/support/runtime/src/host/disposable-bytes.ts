/**
 * Frees large temporary buffers without waiting for the garbage collector. V8 runs a full collection for every few dozen
 * megabytes of them, which costs ten times as much as encrypting them, and sockets and ciphers return a new one for
 * each call.
 *
 * A freed buffer is empty in every view. So freeing takes two statements: the creator of an array marks it, and its last
 * reader disposes of it. An array of the application, of a custom transport or of a shared queue is never marked.
 */

/** Smaller buffers are left to the garbage collector. */
export const MIN_DISPOSABLE_BYTES: number = 32 * 1024

const marked = new WeakSet<Uint8Array>()

/**
 * States that nothing but `bytes` uses its buffer, and that it goes to one reader. Other views of the buffer are not
 * marked. Neither is a slice of the pool of Node.js, which is smaller than half of its buffer.
 */
export function markDisposable<Bytes extends Uint8Array>(bytes: Bytes): Bytes {
  if (bytes.length >= MIN_DISPOSABLE_BYTES && 2 * bytes.length > bytes.buffer.byteLength) marked.add(bytes)
  return bytes
}

export const isDisposable = (bytes: Uint8Array): boolean => bytes.length >= MIN_DISPOSABLE_BYTES && marked.has(bytes)

/** States that the caller has finished with `bytes` and has kept no view of it. Frees it if it is marked. */
export function dispose(bytes: Uint8Array): void {
  if (bytes.length >= MIN_DISPOSABLE_BYTES && marked.delete(bytes)) (bytes.buffer as ArrayBuffer).transfer(0)
}
