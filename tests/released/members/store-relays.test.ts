// Goal: a change reaches every member of a cluster that needs relays, while a rolling upgrade mixes today's stores with
// those of a release. Method: the releases' real code, connected in memory. Gossip is not delivered, and the time is
// too short for anti-entropy.

import * as today from '@hearsay/kv'
import { PeerNetwork } from '@hearsay/kv/test/peer-network.ts'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { describe, expect, it } from 'vitest'

/** More members than one member has peers. */
const MEMBERS = 40

describe.each([RELEASE])('a change beside stores of %s', (release) => {
  it.each([
    ['half', (index: number) => index < MEMBERS / 2],
    ['every other one', (index: number) => index % 2 === 0],
  ])('reaches all members, of which %s is of that release', async (_, isReleased) => {
    const released = await importReleased<typeof today>(release, 'kv')
    const network = new PeerNetwork()
    const members = Array.from({ length: MEMBERS }, (_, index) => {
      const kv = isReleased(index) ? released : today
      const name = `m${String(index).padStart(2, '0')}`
      return { kv, name, store: network.attach(name, new kv.KvStore({ system: network.system, writer: name })) }
    })
    await network.system.advance(1000)
    for (const { kv, name, store } of [members[0]!, members.at(-1)!]) {
      await store.update(name, kv.register, (state) => state.set(1))
      await network.system.advance(200)
      expect(members.filter(({ store }) => !store.keys().includes(name)).map(({ name }) => name)).toEqual([])
    }
  })
})
