/** A promise with the functions that settle it. Node.js 20 has no `Promise.withResolvers`. */
export interface Deferred {
  readonly promise: Promise<void>
  readonly isSettled: boolean
  resolve(): void
  reject(error: Error): void
}

export function deferred(): Deferred {
  let resolve!: () => void
  let reject!: (error: Error) => void
  const promise = new Promise<void>((...settle) => {
    ;[resolve, reject] = settle
  })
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
