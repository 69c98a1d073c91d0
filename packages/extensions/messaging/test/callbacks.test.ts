import { describe, expect, it } from 'vitest'
import { Callbacks } from '../src/calls/callbacks.ts'

describe('Callbacks', () => {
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
