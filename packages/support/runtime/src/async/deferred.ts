/** A promise with the functions that settle it, which also tells whether it is settled. */
export interface Deferred {
  readonly promise: Promise<void>
  readonly isSettled: boolean
  resolve(): void
  reject(error: Error): void
}

export function deferred(): Deferred {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const result = {
    promise,
    isSettled: false,
    resolve(): void {
      result.isSettled = true
      resolve()
    },
    reject(error: Error): void {
      result.isSettled = true
      reject(error)
    },
  }
  return result
}
