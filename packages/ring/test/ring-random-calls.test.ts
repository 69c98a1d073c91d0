// Calls a ring's methods in random order, with a store that is slow and sometimes fails.
import type { ValueType } from '@hearsay/kv/contract'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { Ring } from '../src/api/ring.ts'
import { InstanceState } from '../src/instances/instance-desc.ts'
import type { JoinOptions } from '../src/options/ring-options.ts'
import { VirtualStore, VirtualSystem } from './virtual-store.ts'

/** A store that adds delays before and after each update and fails one in ten, all driven by `random`. */
class FlakyStore extends VirtualStore {
  random = (): number => 0

  override async update<State>(key: string, type: ValueType<State>, fn: (state: State) => State) {
    await this.pause()
    if (this.random() < 0.1) throw new Error('not now')
    const done = await super.update(key, type, fn)
    await this.pause()
    return done
  }

  async pause(): Promise<void> {
    if (this.random() < 0.5) await new Promise<void>((resolve) => this.system.arm(this.random() * 300, resolve))
  }
}

const joining: fc.Arbitrary<JoinOptions> = fc.record({
  tokens: fc.integer({ min: 0, max: 3 }),
  observePeriodMs: fc.constantFrom(0, 500),
  keepOnLeave: fc.boolean(),
  lifecycler: fc.constantFrom('basic' as const, 'classic' as const),
})
const deeds = fc.oneof(
  joining.map((options) => (ring: Ring) => ring.join(options)),
  fc.constant((ring: Ring) => ring.leave()),
  fc.constant((ring: Ring) => ring.claimTokens('other')),
  fc.boolean().map((readOnly) => (ring: Ring) => ring.setReadOnly(readOnly)),
  fc
    .constantFrom('ACTIVE' as const, 'JOINING' as const, 'PENDING' as const)
    .map((state) => (ring: Ring) => ring.setState(state)),
)
const course = fc.array(fc.record({ act: deeds, thenMs: fc.constantFrom(0, 0, 50, 400) }), { maxLength: 10 })

it('a ring settles every call and leaks no timer, for any order of calls', async () => {
  await fc.assert(
    fc.property(course, fc.boolean(), async (steps, hasFile) => {
      const system = new VirtualSystem()
      const store = new FlakyStore(system)
      store.random = system.random
      const load = () => store.pause().then(() => Uint32Array.of(5, 9))
      const tokenStore = { load, save: () => store.pause(), remove: () => store.pause() }
      const of = (id: string) => ({ key: 'k', store, system, instance: { id, address: id } })
      const ring = new Ring({ ...of('me'), ...(hasFile ? { tokenStore } : {}) })
      const other = new Ring(of('other'))
      void other.join({ tokens: 2, keepOnLeave: true }).then(() => other.leave())
      let waiting = steps.length
      for (const { act, thenMs } of steps) {
        void act(ring)
          .catch(() => {})
          .finally(() => waiting--)
        await system.advance(thenMs)
      }
      // Time advances in steps, so that timers armed late by a long promise chain still fire.
      for (let second = 0; second < 60; second++) await system.advance(1000)
      expect(waiting).toBe(0)
      const { state } = store.ring.get('me') ?? { state: InstanceState.LEFT }
      if (ring.isJoined) expect(state).not.toBe(InstanceState.LEFT)
      else expect([InstanceState.LEFT, InstanceState.LEAVING]).toContain(state)
      await Promise.all([ring.close(), other.close()])
      await system.advance(1000)
      expect(system.armed).toBe(0)
    }),
    { numRuns: runs(300) },
  )
})
