import { describe, expect, it } from 'vitest'
import { Callbacks } from '../src/calls/callbacks.ts'

describe('Callbacks', () => {
  it('uses a default only for a callback that the application has not set', () => {
    const calls: string[] = []
    const callbacks = new Callbacks({ onGap: (member) => calls.push(`own ${member}`) }, { drop() {} })
    expect(callbacks.call('isBehind')).toBeUndefined()
    callbacks.defaults = { onGap: (member) => calls.push(`default ${member}`), isBehind: () => true }
    callbacks.call('onGap', 'b')
    expect(calls).toEqual(['own b'])
    expect(callbacks.call('isBehind')).toBe(true)
  })

  it('counts the exception of a callback, and reports it to onFault', () => {
    const error = new Error('failed')
    const reported: unknown[] = []
    const onGap = (): void => {
      throw error
    }
    const callbacks = new Callbacks(
      { onGap, onFault: (fault) => reported.push(fault) },
      { drop: (reason) => void reported.push(reason) },
    )
    callbacks.call('onGap', 'b')
    expect(reported).toEqual(['listener-failed', error])
  })
})
