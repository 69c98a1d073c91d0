// Goal: at most one process holds a lease, under any clock, network or store fault. Method: the production contender on
// virtual time, with a model of a store and independently implemented invariants.

import { runs } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import { misfit } from '../src/command-line/form.ts'
import { drawLeaseCase, leaseCaseForm } from '../src/leases/case.ts'
import { leaseLaws, noCounts } from '../src/leases/laws.ts'
import { ModelResource, ModelStore } from '../src/leases/model-store.ts'
import { leaseTrial } from '../src/leases/trial.ts'

describe('simulated leases', () => {
  it('satisfy every invariant under random faults', () => {
    const counts = noCounts()
    const broken = []
    for (let seed = 1; seed <= runs(5000); seed++)
      for (const violation of leaseTrial(drawLeaseCase(seed, 5), counts)) broken.push({ seed, violation })
    expect(broken).toEqual([])
    expect(Object.keys(leaseLaws).filter((law) => !counts.evaluations[law])).toEqual([])
  })

  it('behave identically when a history is replayed', () => {
    const each = drawLeaseCase(7, 5)
    expect(misfit(JSON.parse(JSON.stringify(each)), leaseCaseForm)).toBeUndefined()
    const [first, second] = [noCounts(), noCounts()]
    leaseTrial(each, first)
    leaseTrial(each, second)
    expect(first.seen['lease held']).toBeGreaterThan(1)
    expect(second).toEqual(first)
  })
})

describe('the model lease store', () => {
  const options = { rate: 1, tells: true, forgets: false, renumbers: false }
  const storeOf = (more = {}) => new ModelStore({ ...options, ...more }, () => {})

  it('grants a lease to one holder at a time, with increasing fencing tokens', () => {
    const store = storeOf()
    expect(store.acquire(0, 'a', 100)).toBe(true)
    const { fence } = store.state(0)
    expect(store.acquire(99, 'b', 100)).toBe(false)
    expect(store.renew(99, 'b', 100)).toBe(false)
    expect(store.acquire(100, 'b', 100)).toBe(true)
    expect(store.state(100)).toMatchObject({ holder: 'b', expiresInMs: 100 })
    expect(store.state(100).fence).toBeGreaterThan(fence)
    expect(store.renew(100, 'a', 100)).toBe(false)
    expect(store.release('a')).toBe(false)
    expect(store.release('b')).toBe(true)
    expect(store.state(100)).toMatchObject({ holder: undefined, expiresInMs: 0 })
  })

  it('measures time by its own clock', () => {
    const store = storeOf({ rate: 1.1 })
    store.acquire(0, 'a', 100)
    expect([store.state(90).holder, store.state(91).holder]).toEqual(['a', undefined])
  })

  it('comes with a protected resource that rejects a stale fencing token', () => {
    const resource = new ModelResource()
    expect([1, 3, 3, 2, 4].map((fence) => resource.write(fence))).toEqual([true, true, true, false, true])
  })
})
