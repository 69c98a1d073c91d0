// Goal: the invariants that the classes state beside their fields hold after any input, counts and sizes included.
// Method: random histories of one state machine, and of a whole member in a cluster with faults.
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { fieldsOf } from '../../../tests/kit/private-fields.ts'
import { runs } from '../../../vitest.runs.ts'
import { lan } from '../src/contract/tuning.ts'
import { brokenInvariants, invariants } from './field-invariants.ts'
import { Bench, indirectPingFor, probing } from './harness.ts'
import { inputsOf, peer, step, tuning } from './history.ts'
import { World } from './virtual-world.ts'

it("a state machine's invariants hold after every step", () => {
  const history = fc.array(step, { minLength: 15, maxLength: 15 })
  fc.assert(
    fc.property(history, fc.nat(1000), (steps, seed) => {
      const bench = new Bench({ tuning: { ...tuning, rejoin: lan.rejoin }, seed })
      for (const [at, status] of (['alive', 'left', 'dead'] as const).entries()) bench.known(2 + at, status, 1)
      for (const [at, each] of steps.entries()) {
        if (each.does === 'wait') bench.runTo(bench.now + each.ms)
        else bench.hear(peer, indirectPingFor(2, at))
        for (const input of inputsOf(each, at + 1)) bench.give(input)
        expect(brokenInvariants(bench.machine, new Set())).toEqual([])
      }
    }),
    { numRuns: runs(6), endOnFailure: true },
  )
})

it('the failure detector forgets a broken link when the record of its member is removed', () => {
  const bench = new Bench({ tuning: probing })
  bench.known(2, 'alive', 1)
  const { detector } = fieldsOf(bench.machine)
  while (fieldsOf(detector).probe?.phase !== 'indirect') bench.runTo(bench.machine.nextDeadline()!.at)
  bench.hear(peer, { type: 'ack', seqNo: fieldsOf(detector).probe.seqNo, payload: null })
  expect(detector.hasBrokenLinks).toBe(true)
  bench.known(2, 'left', 1)
  bench.runTo(bench.now + 600_000)
  expect(bench.status('n2')).toBeUndefined()
  bench.known(3, 'alive', 1)
  expect(detector.hasBrokenLinks).toBe(false)
})

it("a member's invariants hold during joins, partitions and crashes, in every class that has any", async () => {
  const actions = ['join', 'be joined', 'cut', 'heal', 'crash', 'metadata', 'connect', 'leave'] as const
  const history = fc.array(fc.tuple(fc.constantFrom(...actions), fc.constantFrom(1, 3, 60, 900)), {
    minLength: 10,
    maxLength: 10,
  })
  const seen = new Set<string>()
  await fc.assert(
    fc.asyncProperty(history, async (steps) => {
      const world = new World()
      const network = world.network({ delayMs: () => 1 })
      const member = world.member('a', network, { logger: false })
      await world.finish(member.start())
      await world.finish(member.join(['10.9.9.9:7946']))
      expect(brokenInvariants(member, seen)).toEqual([])
      const [seed, other] = await world.cluster(['b', 'c'], network)
      seed!.acceptMembers({ answer: (_, hello) => hello, opened: () => {} })
      const calls: Promise<unknown>[] = []
      const perform = {
        join: () => member.join([seed!.address, other!.address]),
        'be joined': () => seed!.join([member.address]),
        cut: () => network.cut(member.address, seed!.address, 'both'),
        heal: () => network.heal(),
        crash: () => other!.close(),
        connect: () => member.dialMember('b', Uint8Array.of(1)),
        leave: () => member.leave(),
        metadata: () => member.updateMeta(new Uint8Array(calls.length)),
      }
      for (const [action, durationMs] of steps) {
        calls.push(Promise.allSettled([perform[action]()]))
        await world.pass(durationMs)
        expect(brokenInvariants(member, seen)).toEqual([])
      }
      await world.finish(Promise.all([...calls, member.close(), seed!.close(), other!.close()]))
    }),
    { numRuns: runs(3), endOnFailure: true },
  )
  expect(Object.keys(invariants).filter((name) => !seen.has(name))).toEqual([])
})
