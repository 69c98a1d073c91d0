// Tests that the tour reports agreement only when all members have the expected ring.
import { describe, expect, it } from 'vitest'
import type { MemberReport } from '../src/messages.ts'
import { agrees, mistakes } from '../src/tour/agreement.ts'

type Instance = MemberReport['instances'][number]
const instance = (id: string, changes: Partial<Instance> = {}): Instance =>
  ({ id, state: 'ACTIVE', healthy: true, tokens: 128, ...changes }) as Instance
const report = (instances: readonly Instance[], hash = 'h'): MemberReport => ({ instances, hash }) as MemberReport
const expectation = { living: ['a', 'b'], killed: ['c'] }
const right = report([instance('a'), instance('b')])

describe('the ring check of the tour', () => {
  it('passes when the killed instance is absent or unhealthy', () => {
    expect(mistakes(right, expectation)).toEqual([])
    expect(mistakes(report([...right.instances, instance('c', { healthy: false })]), expectation)).toEqual([])
  })

  it.each<[string, readonly Instance[], string]>([
    ['a running instance is missing', [instance('a')], 'b is missing'],
    ['a running instance is unhealthy', [instance('a'), instance('b', { healthy: false })], 'b runs'],
    ['an instance is not active', [instance('a'), instance('b', { state: 'LEAVING' })], 'b is LEAVING'],
    ['an instance has no tokens', [instance('a'), instance('b', { tokens: 0 })], 'b has no tokens'],
    ['the killed instance is healthy', [instance('a'), instance('b'), instance('c')], 'c was killed'],
    ['an unknown instance is present', [instance('a'), instance('b'), instance('z')], 'z never registered'],
  ])('fails when %s', (_name, instances, mistake) => {
    expect(mistakes(report(instances), expectation).join()).toContain(mistake)
    expect(agrees([right, report(instances)], expectation)).toBe(false)
  })
})

describe('the members', () => {
  it('agree when all have the expected ring with the same hash', () => {
    expect(agrees([right, right], expectation)).toBe(true)
  })

  it('do not agree when hashes differ, or when a report is missing', () => {
    expect(agrees([right, report(right.instances, 'other')], expectation)).toBe(false)
    expect(agrees([right], expectation)).toBe(false)
    expect(agrees([], expectation)).toBe(false)
  })
})
