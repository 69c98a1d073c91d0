// Goal: only an instance that has stopped is forgotten, and its tombstone does not block its return. Method: one case
// for each condition, on virtual time.

import { codeLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { describe, expect, it } from 'vitest'
import { Ring } from '../src/api/ring.ts'
import { withMark, withOrigin } from '../src/instances/marks.ts'
import { I, ring } from './rings.ts'
import { VirtualStore, VirtualSystem } from './virtual-store.ts'

const NOW = 1_000_000
const instance = { id: 'me', address: 'me:1' }
const [ALIVE, DEAD] = [1, 2]
const marks = { isAlive: (mark: number) => mark === ALIVE, claim: () => ({ mark: undefined, release() {} }) }
const deaths = { version: 1, isDead: () => false, watch: () => () => {}, marks }

interface Story {
  readonly versions?: ReadonlyMap<bigint, bigint>
  readonly autoForgetOnlyHearsay?: boolean
  readonly remembered?: readonly string[]
  readonly sendsHeartbeats?: boolean
  readonly seconds?: number
}

/** Runs an instance that forgets after 10 s. It learns of another whose heartbeat is 100 s old by the local clock. */
async function outcome({ versions = new Map(), autoForgetOnlyHearsay, remembered = [], ...story }: Story) {
  const system = new VirtualSystem()
  const store = Object.assign(new VirtualStore(system), { remembered: () => remembered })
  const warnings: string[] = []
  const options = { heartbeatPeriodMs: 1000, autoForgetAfterMs: 10_000, autoForgetOnlyHearsay }
  await new Ring({ key: 'r', store, system, instance, deaths, logger: codeLogger(warnings), ...options }).join()
  await system.advance(2000)
  for (let second = 0; second < (story.seconds ?? 12); second++) {
    const other = I(NOW - 100 + (story.sendsHeartbeats ? second : 0), 'ACTIVE', [], { versions })
    store.receive(ring({ other, healthy: I(NOW + second) }))
    await system.advance(1000)
  }
  return { isRemoved: store.ring.get('other')!.isTombstone, warnings }
}

describe('auto-forget', () => {
  it.each<[string, Story]>([
    ['without a mark', {}],
    ['whose member is not alive', { versions: withMark(undefined, DEAD), autoForgetOnlyHearsay: true }],
    [
      'of hearsay in a shared ring',
      { versions: withOrigin(undefined, { name: 'a', address: '10.0.0.1:7946' }), autoForgetOnlyHearsay: true },
    ],
  ])('removes a silent instance %s, and warns once', async (_, story) => {
    expect(await outcome(story)).toEqual({ isRemoved: true, warnings: ['HEARSAY_RING_INSTANCE_FORGOTTEN'] })
  })

  it.each<[string, Story]>([
    ['whose member is alive', { versions: withMark(undefined, ALIVE) }],
    ['that sends heartbeats with a slow clock', { sendsHeartbeats: true }],
    ['that has only just arrived', { seconds: 4 }],
    ['of another program in a shared ring', { autoForgetOnlyHearsay: true }],
    ['whose heartbeats cannot arrive', { remembered: ['other'] }],
  ])('keeps an instance %s', async (_, story) => {
    expect(await outcome(story)).toEqual({ isRemoved: false, warnings: [] })
  })
})

it.each([
  ["another instance's latest heartbeat", { gone: -200, other: -100 }, -100],
  ['the local clock if that heartbeat is ahead', { gone: -200, other: 100 }, 0],
  ['the local clock if the tombstone would soon be dropped', { gone: -400, other: -241 }, 0],
])('forget() dates a tombstone by %s', async (_, { gone, other }, expected) => {
  const system = new VirtualSystem()
  const store = new VirtualStore(system)
  Object.assign(store, { entry: () => ({ state: store.ring }) })
  store.receive(ring({ me: I(NOW), gone: I(NOW + gone), other: I(NOW + other) }))
  await new Ring({ key: 'r', store, system, instance }).forget('gone')
  expect(store.ring.get('gone')).toMatchObject({ isTombstone: true, timestamp: NOW + expected })
})
