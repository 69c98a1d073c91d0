// Tests the readiness check that lets an orchestrator continue a rollout.
import { describe, expect, it } from 'vitest'
import { Readiness } from '../src/lookup/ring-changes.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { at, I, ring } from './rings.ts'

const view = (entries: Parameters<typeof ring>[0]) => new RingView(ring(entries), at(1000))
const well = view({ me: I(1000, 'ACTIVE', [1]), b: I(1000, 'ACTIVE', [2]) })
const pending = view({ me: I(1000, 'ACTIVE', [1]), b: I(1000, 'PENDING') })
const silent = view({ me: I(1000, 'ACTIVE', [1]), b: I(900, 'ACTIVE', [2]) })

describe('Readiness', () => {
  it('reports ready once all instances have been healthy for long enough, and stays ready', () => {
    const readiness = new Readiness()
    expect(readiness.whyNot(pending, 'me', 0)).toBe('instance b in state PENDING')
    expect(readiness.whyNot(silent, 'me', 0)).toBe('instance b past heartbeat timeout')
    expect(readiness.whyNot(well, 'me', 1000)).toBe('waiting for 15000 ms after being ready')
    expect(readiness.whyNot(silent, 'me', 2000)).toContain('b')
    expect(readiness.whyNot(well, 'me', 3000)).toBeDefined()
    expect(readiness.whyNot(well, 'me', 17_999)).toBeDefined()
    expect(readiness.whyNot(well, 'me', 18_000)).toBeUndefined()
    expect(readiness.whyNot(silent, 'me', 18_001)).toBeUndefined()
  })

  it('checks only the local instance when checksRingHealth is false', () => {
    const readiness = new Readiness({ checksRingHealth: false, minReadyMs: 0 })
    expect(readiness.whyNot(view({}), 'me', 0)).toBe('instance me is not in the ring')
    expect(readiness.whyNot(view({ me: I(1000) }), 'me', 0)).toBe('instance me owns no tokens')
    expect(readiness.whyNot(view({ me: I(1000, 'JOINING', [1]) }), 'me', 0)).toBe('instance me in state JOINING')
    expect(readiness.whyNot(pending, 'me', 0)).toBeUndefined()
  })
})
