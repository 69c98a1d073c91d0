// Goal: `assertInvariants` passes after any input.
// Method: random histories of one state machine, and of a whole member in a cluster with faults.

import { runs } from '@hearsay/vitest-config/runs'
import { encodePacket, Part, type Ping } from '@hearsay/wire'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { lan } from '../src/types/tuning.ts'
import { Bench, indirectPingFor, packets, probing } from './harness.ts'
import { inputsOf, peer, step, tuning } from './history.ts'
import { World } from './virtual-world.ts'

it("a state machine's invariants hold after every step", async () => {
  const history = fc.array(step, { minLength: 15, maxLength: 15 })
  await fc.assert(
    fc.property(history, fc.nat(1000), (steps, seed) => {
      const bench = new Bench({ tuning: { ...tuning, rejoin: lan.rejoin }, seed })
      for (const [at, status] of (['alive', 'left', 'dead'] as const).entries()) bench.known(2 + at, status, 1)
      for (const [at, each] of steps.entries()) {
        if (each.does === 'wait') bench.runTo(bench.now + each.ms)
        else bench.hear(peer, indirectPingFor(2, at))
        for (const input of inputsOf(each, at + 1)) bench.give(input)
        bench.machine.assertInvariants()
      }
    }),
    { numRuns: runs(100), endOnFailure: true },
  )
})

it('the failure detector forgets a broken link when the record of its member is removed', () => {
  const bench = new Bench({ tuning: probing })
  bench.known(2, 'alive', 1)
  while (bench.machine.nextDeadline()!.reason !== 'probe-direct') bench.runTo(bench.machine.nextDeadline()!.at)
  const ping = packets(bench.take()).at(-1)!.parts[0]!.message as Ping
  // An ack after the direct timeout counts as relayed.
  bench.runTo(bench.machine.nextDeadline()!.at)
  bench.hear(peer, { type: 'ack', seqNo: ping.seqNo, payload: null })
  bench.known(2, 'left', 1)
  bench.runTo(bench.now + 600_000)
  expect(bench.status('n2')).toBeUndefined()
  bench.machine.assertInvariants()
})

/** A packet that expands enough to be queued. */
const largePacket = encodePacket([Part.of({ type: 'user', payload: new Uint8Array(70_000) })], { compression: 'lzw' })

it("a member's invariants hold during joins, partitions and crashes", async () => {
  const actions = ['join', 'be joined', 'cut', 'heal', 'crash', 'metadata', 'connect', 'message', 'leave'] as const
  const history = fc.array(fc.tuple(fc.constantFrom(...actions), fc.constantFrom(1, 3, 60, 900)), {
    minLength: 10,
    maxLength: 10,
  })
  await fc.assert(
    fc.property(history, async (steps) => {
      const world = new World()
      const network = world.network({ delayMs: () => 1 })
      const member = world.member('a', network, { logger: false })
      member.on('message', () => {})
      await world.finish(member.start())
      await world.finish(member.join(['10.9.9.9:7946']))
      member.assertInvariants()
      const [seed, other] = await world.cluster(['b', 'c'], network)
      seed!.acceptMembers({ answer: (_, hello) => hello, opened: () => {} })
      const sender = network.transport()
      await world.finish(sender.listen({ onPacket() {}, onStream() {}, onDrop() {} }))
      const calls: Promise<unknown>[] = []
      const perform = {
        join: () => member.join([seed!.address, other!.address]),
        'be joined': () => seed!.join([member.address]),
        cut: () => network.cut(member.address, seed!.address, 'both'),
        heal: () => network.heal(),
        crash: () => other!.close(),
        connect: () => member.dialMember('b', Uint8Array.of(1)),
        message: async () => sender.send(member.address, largePacket, 'gossip'),
        leave: () => member.leave(),
        metadata: () => member.updateMeta(new Uint8Array(calls.length)),
      }
      for (const [action, durationMs] of steps) {
        calls.push(Promise.allSettled([perform[action]()]))
        await world.pass(durationMs)
        member.assertInvariants()
      }
      await world.finish(Promise.all([...calls, member.close(), seed!.close(), other!.close(), sender.close()]))
    }),
    { numRuns: runs(15), endOnFailure: true },
  )
})
