// Specific input sequences that a store and a network can produce. Randomized ones are in
// tests/simulations/random/src/leases.
import { expect, it } from 'vitest'
import { Contender, type ContenderInput } from '../src/contender.ts'

const durationMs = 10_000
const state = (holder: string | undefined, fence: number) => ({ holder, fence, expiresInMs: holder ? durationMs : 0 })

/** Creates a contender that acquired the lease at time 0 with fence 1. */
const holding = () => {
  const contender = new Contender({ holder: 'a', durationMs, isPreferred: () => undefined, random: () => 0.5 })
  const input = (input: ContenderInput | { kind: 'deadline' }, now: number) => contender.handle(input, now)
  const deadline = () => {
    const { at } = contender.nextDeadline()!
    return { at, effects: input({ kind: 'deadline' }, at) }
  }
  input({ kind: 'start' }, 0)
  expect(input({ kind: 'deadline' }, 0)).toMatchObject([{ operation: 'acquire', id: 1 }])
  expect(input({ kind: 'answered', id: 1, state: state('a', 1) }, 0)).toEqual([{ kind: 'acquired', fence: 1 }])
  return { contender, input, deadline }
}

it('a contender still releases its lease after a renewal failed with a non-retryable error', () => {
  const { input, deadline } = holding()
  expect(deadline().effects).toMatchObject([{ operation: 'renew', id: 2 }])
  input({ kind: 'failed', id: 2, cause: 'no permission', isFinal: true }, 4000)
  expect(deadline().effects).toMatchObject([{ operation: 'renew', id: 3 }])
  input({ kind: 'answered', id: 3, state: state('a', 1) }, 5000)
  expect(input({ kind: 'end' }, 6000)).toMatchObject([{ operation: 'release' }])
})

it('a contender keeps its lease when its own delayed request has reacquired it', () => {
  const { contender, input, deadline } = holding()
  expect(input({ kind: 'changed', state: state('a', 2) }, 1000)).toEqual([])
  expect(deadline().effects).toMatchObject([{ operation: 'renew', fence: 1 }])
  expect(input({ kind: 'answered', id: 2, state: state('a', 2) }, 3500)).toEqual([])
  // That response does not prove that the lease was renewed.
  expect(contender.heldUntil).toBe(8000)
  expect(deadline()).toMatchObject({ at: 3500, effects: [{ operation: 'renew', fence: 2 }] })
  input({ kind: 'answered', id: 3, state: state('a', 2) }, 3600)
  expect(contender.heldUntil).toBe(11_500)
})

it('a contender releases a lost lease that an unanswered renewal may have extended', () => {
  const { contender, deadline } = holding()
  const effects = []
  while (contender.nextDeadline()) {
    const { at, effects: more } = deadline()
    effects.push(...more.map((each) => ({ at, ...each })))
  }
  const lost = effects.findIndex(({ kind }) => kind === 'lost')
  expect(effects[lost]).toMatchObject({ at: 8000 })
  expect(effects[lost + 1]).toMatchObject({ at: durationMs, operation: 'release' })
  expect(effects.at(-1)).toMatchObject({ kind: 'ended' })
})
