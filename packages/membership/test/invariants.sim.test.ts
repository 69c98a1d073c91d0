// Invariants of records and suspicions, checked after every input of the random histories from `history.ts`. See also
// `invariants-detector.test.ts`, `invariants-queue.test.ts` and `invariants-commands.test.ts`.

import { runs } from '@hearsay/vitest-config/runs'
import type { PacketMessage } from '@hearsay/wire'
import { defaultVersions } from '@hearsay/wire/internal'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Effect, Input } from '../src/types/inputs-effects.ts'
import { aliveOf, Bench, events, reasons, settled, stateOf } from './harness.ts'
import {
  always,
  claim,
  inputsOf,
  messageOf,
  moved,
  nodeOf,
  pairs,
  peer,
  type Step,
  step,
  tuning,
  viewOf,
} from './history.ts'

/** Returns whether a push/pull has several entries with the same name. */
const saysMoreThanOnce = (input: Input, name: string): boolean =>
  input.kind === 'stream-request' &&
  input.message.type === 'push-pull' &&
  [...input.message.nodes].filter((node) => node.name === name).length > 1

describe('after every input', () => {
  it('the incarnation of the local member has not decreased, and is never above 2^32 − 2', async () => {
    await always(({ before, after }) => {
      const [was, is] = [before.members.get('me')!.incarnation, after.members.get('me')!.incarnation]
      expect(is).toBeGreaterThanOrEqual(was)
      expect(is).toBeLessThanOrEqual(2 ** 32 - 2)
      return is > was
    })
  })

  it('the highest known incarnation of a record has not decreased, except when its address changed', async () => {
    await always((moment) => {
      const stayed = pairs(moment).filter((pair) => !moved(pair))
      for (const [{ name }] of stayed)
        expect(moment.after.evidence.get(name)).toBeGreaterThanOrEqual(moment.before.evidence.get(name)!)
      return stayed.some(([{ name }]) => moment.after.evidence.get(name)! > moment.before.evidence.get(name)!)
    })
  })

  it('no record has an incarnation above the highest known one', async () => {
    for (const evidenceMemory of [true, false])
      await always(
        ({ after }) => {
          for (const [name, { incarnation }] of after.members)
            expect(incarnation).toBeLessThanOrEqual(after.evidence.get(name)!)
          return after.members.size > 1
        },
        25,
        { evidenceMemory },
      )
  })

  it('a message older than the record has changed nothing', async () => {
    await always((moment) => {
      if (moment.input.kind !== 'packet') return false
      const message = moment.input.messages[0]!
      if (!('node' in message && 'incarnation' in message)) return false
      const was = moment.before.members.get(message.node)
      if (!was || message.incarnation >= was.incarnation) return false
      // A new member may take over the name of one that left or has long been dead.
      if (message.type === 'alive' && was.address !== `10.0.0.${message.address![3]}:7946`) return false
      expect(moment.after.members.get(message.node)).toEqual(was)
      expect(events(moment.effects)).toEqual([])
      return true
    })
  })

  it('no member has rejoined at the same address without an incarnation above all earlier ones', async () => {
    await always((moment) => {
      const revived = pairs(moment).filter(
        (pair) => !moved(pair) && pair[0].status !== 'alive' && pair[1].status === 'alive',
      )
      for (const [was, is] of revived) expect(is.incarnation).toBeGreaterThan(moment.before.evidence.get(was.name)!)
      return revived.length > 0
    }, 10)
  })

  it("the local member's status is alive, or left once it has called leave", async () => {
    let left = false
    await always(({ input, before, after, effects }) => {
      left = before.members.get('me')!.status === 'left'
      if (input.kind === 'leave') left = true
      if (input.kind === 'rejoin' && settled(effects).some(({ type }) => type === 'rejoin')) left = false
      expect(after.members.get('me')!.status).toBe(left ? 'left' : 'alive')
      return left
    })
  })

  it('a local member that has left stays left, and has no alive message queued', async () => {
    await always(({ bench, input, before }) => {
      if (before.members.get('me')!.status !== 'left' || input.kind !== 'packet') return false
      expect(bench.machine.self.status).toBe('left')
      const mine = bench.piggyback().filter((message) => 'node' in message && message.node === 'me')
      expect(mine.every((message) => message.type === 'dead')).toBe(true)
      return true
    }, 10)
  })

  it('a member has changed address only if it was dead or left', async () => {
    await always((moment) => {
      const all = pairs(moment).filter(moved)
      for (const [was, is] of all) {
        expect(['dead', 'left']).toContain(was.status)
        // One push/pull may contain an entry that changes a member's address, followed by another entry with the same
        // name.
        if (!saysMoreThanOnce(moment.input, is.name)) expect(is.status).toBe('alive')
      }
      return all.length > 0
    }, 10)
  })

  it('a refused claim has changed no record, and has caused no event', async () => {
    await always(({ input, effects, before, after }) => {
      if (input.kind !== 'packet' || !reasons(effects).includes('address-conflict')) return false
      expect(after.members).toEqual(before.members)
      expect(events(effects)).toEqual([])
      return true
    })
  })

  it('no other member has incarnation 0', async () => {
    await always(({ after, effects }) => {
      for (const { isSelf, incarnation } of after.members.values())
        if (!isSelf && incarnation === 0) expect.fail('a record with incarnation 0')
      return reasons(effects).includes('incarnation-zero')
    }, 10)
  })

  it('the record count and live member count match the table', async () => {
    await always(({ bench, after, before }) => {
      const { machine } = bench
      const all = [...after.members.values()]
      expect(machine.recordCount).toBe(all.length)
      expect(machine.memberCount()).toBe(all.filter(({ status }) => status === 'alive' || status === 'suspect').length)
      return after.members.size !== before.members.size
    })
  })

  it('merging the same state again only confirms suspicions, without events', async () => {
    await fc.assert(
      fc.property(
        fc.array(claim, { maxLength: 6, size: 'max' }),
        fc.array(claim, { maxLength: 6, size: 'max' }),
        (first, state) => {
          // Use authentication so that names move immediately. Otherwise the second merge would find the address change
          // pending.
          const bench = new Bench({ tuning, isAuthenticated: () => true })
          for (const one of first) bench.hear(peer, messageOf(one))
          // A state lists each name once. The local member is excluded, because it refutes on every merge.
          const nodes = [
            ...new Map(state.filter(({ host }) => host > 1).map((one) => [one.host, nodeOf(one)])).values(),
          ]
          const merge = () => bench.give({ kind: 'stream-request', exchange: -1, from: peer, message: stateOf(nodes) })
          merge()
          const before = viewOf(bench)
          expect(events(merge())).toEqual([])
          expect(viewOf(bench)).toEqual(before)
        },
      ),
      { numRuns: runs(500) },
    )
  })

  it('malformed or too large messages have changed nothing, and nothing throws', async () => {
    const good = aliveOf(2, 7)
    const bad: readonly PacketMessage[] = [
      { ...good, versions: null },
      { ...good, versions: { ...defaultVersions, protocolMin: 0 } },
      { ...good, versions: { ...defaultVersions, protocolMin: 6 } },
      { ...good, address: null },
      { ...good, address: new Uint8Array(0) },
      { ...good, address: new Uint8Array(5) },
      { ...good, address: new Uint8Array(17) },
      { ...good, meta: new Uint8Array(513) },
      { ...good, node: '' },
      { ...good, node: 'x'.repeat(256) },
      { ...good, incarnation: 2 ** 32 - 1 },
      { type: 'suspect', incarnation: 7, node: 'n2', from: 'x'.repeat(256) },
      { type: 'dead', incarnation: 2 ** 32 - 1, node: 'n2', from: 'x' },
      { type: 'suspect', incarnation: 7, node: '', from: 'x' },
      { type: 'ack', seqNo: 0, payload: new Uint8Array(60_000) },
      { type: 'nack', seqNo: 2 ** 32 - 1 },
      {
        type: 'indirect-ping',
        seqNo: 1,
        target: null,
        port: 1,
        node: 'n2',
        nack: true,
        sourceAddress: null,
        sourcePort: 0,
        sourceNode: '',
      },
      {
        type: 'indirect-ping',
        seqNo: 1,
        target: new Uint8Array(3),
        port: 1,
        node: 'n2',
        nack: true,
        sourceAddress: null,
        sourcePort: 0,
        sourceNode: '',
      },
      { type: 'ping', seqNo: 1, node: 'me', sourceAddress: new Uint8Array(7), sourcePort: 1, sourceNode: '' },
      { type: 'ping', seqNo: 1, node: 'somebody else', sourceAddress: null, sourcePort: 0, sourceNode: '' },
    ]
    await fc.assert(
      fc.property(
        fc.array(fc.nat(bad.length - 1), { minLength: 1 }),
        fc.constantFrom('alive', 'suspect', 'dead', 'left'),
        (which, status) => {
          const bench = new Bench()
          bench.known(2, status, 3)
          const before = viewOf(bench)
          for (const index of which) {
            const effects = bench.hear(peer, bad[index]!)
            expect(
              effects.map(({ kind }) => kind),
              JSON.stringify(bad[index]),
            ).toEqual(['ignored'])
          }
          const nodes = which.flatMap((index) => {
            const message = bad[index]!
            if (message.type !== 'alive')
              return [{ ...nodeOf({ kind: 'alive', host: 2, incarnation: 9, from: 'a', meta: 0 }), state: 4 + index }]
            const { node: name, address, port, meta, versions, incarnation } = message
            return [{ name, address, port, meta, versions, incarnation, state: 0 }]
          })
          const effects = bench.give({ kind: 'stream-request', exchange: -1, from: peer, message: stateOf(nodes) })
          expect(events(effects)).toEqual([])
          expect(viewOf(bench)).toEqual(before)
        },
      ),
    )
  })

  it('every suspect has a suspicion timeout, and no other member does', async () => {
    await always(({ bench, after, input }) => {
      const suspects = [...after.members.values()].filter(({ status }) => status === 'suspect')
      const next = bench.machine.nextDeadline()
      if (suspects.length === 0) expect(next?.reason).not.toBe('suspicion')
      return input.kind === 'packet' && suspects.length > 0
    })
    // The timeout must also fire: without further input, every suspect is dead after the maximum timeout.
    await fc.assert(
      fc.property(fc.array(claim, { maxLength: 12 }), (claims) => {
        const bench = new Bench({
          tuning: {
            ...tuning,
            gossip: { ...tuning.gossip, toTheDeadMs: 1e9 },
            rejoin: { intervalMs: 0, forgetAfterMs: 0 },
          },
        })
        for (const one of claims) bench.hear(peer, messageOf(one))
        const suspects = bench.machine.members().filter(({ status }) => status === 'suspect')
        bench.runTo(24_000)
        for (const { name } of suspects) expect(bench.status(name)).toBe('dead')
      }),
    )
  })

  it('the health score is from 0 to 7, and a refutation raises it by exactly 1', async () => {
    await always(({ bench, before, after, input }) => {
      expect(after.score).toBeGreaterThanOrEqual(0)
      expect(after.score).toBeLessThanOrEqual(7)
      const [was, is] = [before.members.get('me')!, after.members.get('me')!]
      // A member that has left repeats its leave message instead of refuting.
      if (input.kind !== 'packet' || is.incarnation === was.incarnation || is.status === 'left') return false
      expect(after.score).toBe(Math.min(7, before.score + 1))
      return bench.machine.counts().refutations > 0
    }, 10)
  })

  it('each accepted message or refutation is queued once for its member', async () => {
    await always(({ bench, input, before, after }) => {
      if (input.kind !== 'packet') return false
      const message = input.messages[0]!
      if (!('node' in message && 'incarnation' in message)) return false
      const [was, is] = [before.members.get(message.node), after.members.get(message.node)]
      if (!is || JSON.stringify(was) === JSON.stringify(is)) return false
      const about = bench.piggyback().filter((each) => 'node' in each && each.node === message.node)
      expect(about).toHaveLength(1)
      expect(about[0]).toMatchObject({ incarnation: is.incarnation })
      expect(about[0]!.type).toBe(is.status === 'left' ? 'dead' : is.status)
      return true
    })
  })

  it('there are no effects and no deadlines after a stop', async () => {
    await fc.assert(
      fc.property(
        fc.array(step, { maxLength: 20, size: 'max' }),
        fc.array(step, { maxLength: 10, size: 'max' }),
        (earlier, later) => {
          const bench = new Bench({ tuning, hooks: { asksBeforeMerge: true } })
          let request = 1
          const play = (each: Step): Effect[] => {
            if (each.does === 'wait') {
              bench.runTo(bench.now + each.ms)
              return []
            }
            return [...inputsOf(each, request++)].flatMap((input) => [...bench.give(input)])
          }
          for (const each of earlier) play(each)
          expect(bench.give({ kind: 'stop' })).toEqual([])
          bench.take()
          for (const each of later) expect(play(each)).toEqual([])
          expect(bench.give({ kind: 'deadline' })).toEqual([])
          expect(bench.give({ kind: 'start' })).toEqual([])
          expect(bench.machine.nextDeadline()).toBeUndefined()
          expect(bench.machine.queueDepths().control.items).toBe(0)
          expect(bench.take()).toEqual([])
        },
      ),
      { numRuns: runs(100) },
    )
  })
})
