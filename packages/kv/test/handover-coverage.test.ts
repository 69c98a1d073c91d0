// The passes of a handover. The store and its peers are stand-ins.
import { expect, it } from 'vitest'
import { asUnixMs } from '../src/contract/system.ts'
import { AntiEntropy, type ComparedStore, type ComparisonInput, MAX_COMPARED_KEYS } from '../src/direct/anti-entropy.ts'
import { decodeStoreMessage, MAX_COMPARED_TYPES } from '../src/direct/messages.ts'
import { Confirmations, type HandoverPeers } from '../src/handover/confirmations.ts'
import { register } from '../src/index.ts'
import { BUCKETS, digestOf } from '../src/replica/digests.ts'

const peers = {
  holders: () => [],
  beginHandover: () => {},
  hadStore: () => true,
} as unknown as HandoverPeers

const sums = (sum: number) => new Float64Array(BUCKETS).fill(sum)
const types = new Map([[digestOf(register.codecId), sums(2)]])
const allBucketsDiffer = { kind: 'message', member: 'peer', message: { kind: 'buckets', types } } as const
const noKeyDiffers = {
  kind: 'message',
  member: 'peer',
  message: { kind: 'differences', places: new Set<number>() },
} as const

/** Returns a function that gives an input to the anti-entropy of a store with one peer, and returns all effects. */
function comparisons(keyCount: number) {
  const entries = Array.from({ length: keyCount }, (_, key) => ({ key: `${key}`, type: register, digest: 1 }))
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
  run({ kind: 'members', names: ['peer'] })
  return run
}

it('a pass compares each bucket once, and ends although every bucket keeps differing', () => {
  const run = comparisons(1.5 * MAX_COMPARED_KEYS)
  const compared: number[] = []
  /** Runs one comparison, and returns whether it has ended the pass. */
  const compare = (): boolean => {
    run({ kind: 'urgent', members: ['peer'] })
    for (const effect of run(allBucketsDiffer)) {
      const message = effect.kind === 'send' ? decodeStoreMessage(effect.payload) : undefined
      if (message?.kind === 'keys') compared.push(...message.buckets.map(({ bucket }) => bucket))
    }
    return run(noKeyDiffers).some(({ kind }) => kind === 'covered')
  }
  run({ kind: 'passes', passes: new Confirmations(peers, []) })
  expect([compare(), compare()]).toEqual([false, true])
  expect(compared).toEqual([...sums(0).keys()])
})

it('a reply to a request from before the pass does not end it, because it omits recent changes', () => {
  const run = comparisons(1)
  const endsPass = () => run(noKeyDiffers).some(({ kind }) => kind === 'covered')
  run({ kind: 'urgent', members: ['peer'] })
  run(allBucketsDiffer)
  run({ kind: 'passes', passes: new Confirmations(peers, []) })
  expect(endsPass()).toBe(false)
  run(allBucketsDiffer)
  expect(endsPass()).toBe(true)
})

it.each<[string, (confirmations: Confirmations) => void]>([
  ['its last comparison', (confirmations) => confirmations.roundEnded('peer', false, [])],
  ['a failed repair', (confirmations) => confirmations.observe('peer', 'repair-failed')],
  ['a lost connection', (confirmations) => confirmations.connected([])],
])('a pass starts from the first bucket after %s', (_, interrupt) => {
  const confirmations = new Confirmations(peers, [])
  confirmations.roundEnded('peer', true, ['bucket'])
  confirmations.connected(['peer'])
  expect(confirmations.hasCovered('peer', 'bucket')).toBe(true)
  interrupt(confirmations)
  expect(confirmations.hasCovered('peer', 'bucket')).toBe(false)
})

it('a missed value keeps only the current pass from confirming the store', () => {
  const confirmations = new Confirmations(peers, [])
  confirmations.observe('peer', 'value-missed')
  expect([confirmations.passEnded('peer', 0), confirmations.passEnded('peer', 0)]).toEqual([false, true])
})

it.each([
  [['value-oversized'], []],
  [['value-oversized', 'value-missed'], ['peer']],
] as const)('after two passes with %j, the rejecting members are %j', (events, rejecting) => {
  const overlay = { has: () => true, peerNames: () => ['peer'] }
  const cluster = {
    ...peers,
    system: { now: () => 0 },
    links: { overlay, find: () => undefined },
    departures: { isLeaving: () => false },
    dissemination: { editCount: 0, hasOversizedValue: true },
    memberNames: () => ['peer'],
  }
  const confirmations = new Confirmations(cluster as unknown as HandoverPeers, [])
  for (let pass = 0; pass < 2; pass++) {
    for (const event of events) confirmations.observe('peer', event)
    expect(confirmations.passEnded('peer', 0)).toBe(false)
  }
  expect(confirmations.copies().rejecting).toEqual(rejecting)
})

it('a pass does not confirm a store whose types do not fit into one comparison', () => {
  const codecIds = Array.from({ length: MAX_COMPARED_TYPES }, (_, index) => `type ${index}`)
  expect(new Confirmations(peers, codecIds.slice(1)).passEnded('peer', 0)).toBe(true)
  expect(new Confirmations(peers, codecIds).passEnded('peer', 0)).toBe(false)
})
