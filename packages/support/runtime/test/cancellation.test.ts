import { getEventListeners } from 'node:events'
import { describe, expect, it } from 'vitest'
import { unlessAborted } from '../src/async/cancellation.ts'

describe('unlessAborted', () => {
  const never = new Promise<never>(() => {})
  const listeners = (...all: AbortController[]) => all.map(({ signal }) => getEventListeners(signal, 'abort').length)

  it('resolves or rejects with the result of the promise, and removes its abort listeners', async () => {
    const [one, two] = [new AbortController(), new AbortController()]
    const waiting = unlessAborted(Promise.resolve('done'), one.signal, two.signal)
    expect(listeners(one, two)).toEqual([1, 1])
    expect(await waiting).toBe('done')
    await expect(unlessAborted(Promise.reject(new Error('no')), one.signal)).rejects.toThrow('no')
    await Promise.resolve()
    expect(listeners(one, two)).toEqual([0, 0])
  })

  it('rejects with the reason of the first signal that aborts', async () => {
    for (const promise of [never, undefined]) {
      const [one, two] = [new AbortController(), new AbortController()]
      const waiting = unlessAborted(promise, one.signal, two.signal)
      two.abort('two')
      one.abort('one')
      await expect(waiting).rejects.toBe('two')
      expect(listeners(one, two)).toEqual([0, 0])
      await expect(unlessAborted(promise, one.signal)).rejects.toBe('one')
    }
  })

  it('adds no listeners to the other signals when one is already aborted', async () => {
    const other = new AbortController()
    await expect(unlessAborted(undefined, AbortSignal.abort('over'), other.signal)).rejects.toBe('over')
    expect(listeners(other)).toEqual([0])
  })

  it('ignores a rejection of the promise after the abort', async () => {
    let fail = (_: Error): void => {}
    const promise = new Promise((_, reject) => {
      fail = reject
    })
    await expect(unlessAborted(promise, AbortSignal.abort('over'))).rejects.toBe('over')
    fail(new Error('late'))
    await new Promise((resolve) => setImmediate(resolve))
  })
})
