// A pass of a handover over a store that is too large for one comparison. The store and its peers are stand-ins.
import { expect, it } from 'vitest'
import { asUnixMs } from '../src/contract/system.ts'
import { Confirmations, type HandoverPeers } from '../src/handover/confirmations.ts'
import { register } from '../src/index.ts'
import { AntiEntropy, type ComparedStore, type ComparisonInput, MAX_COMPARED_KEYS } from '../src/peers/anti-entropy.ts'
import { decodeStoreMessage } from '../src/peers/messages.ts'
import { BUCKETS, digestOf } from '../src/replication/digests.ts'

it('a pass compares each bucket once, and ends although every bucket keeps differing', () => {
  const entries = Array.from({ length: 1.5 * MAX_COMPARED_KEYS }, (_, key) => ({
    key: `${key}`,
    type: register,
    digest: 1,
  }))
  const sums = (sum: number) => new Float64Array(BUCKETS).fill(sum)
  const store = {
    entries: () => entries,
    types: () => [register],
    digests: { update: () => [], of: () => sums(1) },
    log: { sums: () => sums(0) },
    unapplied: { wanted: new Map() },
  } as unknown as ComparedStore
  const machine = new AntiEntropy(store, () => 0)
  const run = (input: ComparisonInput) => {
    const effects = [...machine.handle(input, 0, asUnixMs(0))]
    while (machine.isWorking) effects.push(...machine.handle({ kind: 'work' }, 0, asUnixMs(0)))
    return effects
  }
  const compared: number[] = []
  /** Runs one comparison, and returns whether it has ended the pass. */
  const compare = (): boolean => {
    run({ kind: 'urgent', members: ['peer'] })
    const types = new Map([[digestOf(register.codecId), sums(2)]])
    for (const effect of run({ kind: 'message', member: 'peer', message: { kind: 'buckets', types } })) {
      const message = effect.kind === 'send' ? decodeStoreMessage(effect.payload) : undefined
      if (message?.kind === 'keys') compared.push(...message.buckets.map(({ bucket }) => bucket))
    }
    const effects = run({ kind: 'message', member: 'peer', message: { kind: 'differences', places: new Set() } })
    return effects.some(({ kind }) => kind === 'covered')
  }
  run({ kind: 'members', names: ['peer'] })
  const peers = { holders: () => [], beginHandover: () => {} } as unknown as HandoverPeers
  run({ kind: 'passes', passes: new Confirmations(peers, []) })
  expect([compare(), compare()]).toEqual([false, true])
  expect(compared).toEqual([...sums(0).keys()])
})
