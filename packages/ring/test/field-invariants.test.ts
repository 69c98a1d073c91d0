// Goal: the classes whose tables no method shows keep the invariants that they state beside their fields.
// Method: random histories, after each step of which the private fields are compared with a simple model.
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { fieldsOf } from '../../../tests/kit/private-fields.ts'
import { runs } from '../../../vitest.runs.ts'
import { InstanceState } from '../src/instances/instance-desc.ts'
import { type ClusterView, SETTINGS_COMPONENT, withRandomId } from '../src/instances/marks.ts'
import { ringDesc } from '../src/instances/merge-and-tombstones.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { packSettings } from '../src/instances/stated-settings.ts'
import { Forgetter } from '../src/lifecycler/forgetter.ts'
import { Predecessors } from '../src/lifecycler/predecessors.ts'
import { type EntryRequest, PendingRequests } from '../src/lifecycler/registration.ts'
import { fnv1a32 } from '../src/lookup/ring-view.ts'
import { MemberRings } from '../src/node/member-rings.ts'
import type { Ring } from '../src/node/ring.ts'
import { MAX_COMPARED_SETTINGS, SettingsWatch } from '../src/node/settings-watch.ts'
import { Members } from './members.ts'
import { I } from './rings.ts'
import { settle, VirtualStore, VirtualSystem } from './virtual-store.ts'

const history = <const Action>(...actions: Action[]) =>
  fc.array(fc.record({ action: fc.constantFrom(...actions), pick: fc.nat(59) }), { maxLength: 25, size: 'max' })
const few = { numRuns: runs(30) }
const HERE = '10.0.0.1:7946'

function ringOptions(id: string) {
  const system = new VirtualSystem()
  const instance = { id, address: HERE }
  return { key: 'ring', store: new VirtualStore(system), system, instance, logger: false as const }
}

it('Predecessors links exactly the live entries of other processes at its address', () => {
  const idOf = (pick: number): string => `web-0000000${pick % 4}`
  const cluster: ClusterView = {
    writesMarks: true,
    member: () => ({ address: HERE, isLive: true, isOurs: true }),
    isRunElsewhere: () => true,
    sharesAddress: () => false,
    watch: () => () => {},
  }
  fc.assert(
    fc.property(history('here', 'here', 'elsewhere', 'leave', 'remove'), (steps) => {
      const predecessors = new Predecessors(ringOptions(idOf(0)), {}, cluster, new Uint32Array())
      const { linked } = fieldsOf(predecessors)
      const expected = new Set<string>()
      let stored = RingDesc.empty
      for (const [index, { action, pick }] of steps.entries()) {
        const name = idOf(pick)
        const versions = withRandomId(undefined, { name, address: action === 'elsewhere' ? '10.0.0.2:7946' : HERE })
        const entry = I(index + 1, action === 'leave' ? 'LEFT' : 'ACTIVE', [pick], { versions })
        stored = stored.with([[name, action === 'remove' ? undefined : entry]])
        expected[action === 'here' && name !== idOf(0) ? 'add' : 'delete'](name)
        predecessors.replaceIn(stored, index === 0)
        expect(linked).toEqual(new Map([...expected].map((id) => [id, stored.get(id)])))
      }
    }),
    few,
  )
})

it('Forgetter remembers exactly what the latest edit removed, until a heartbeat is written', () => {
  fc.assert(
    fc.property(history('add', 'add', 'edit', 'edit', 'write'), (steps) => {
      const options = ringOptions('me')
      const { system } = options
      const forgetter = new Forgetter({ ...options, autoForgetAfterMs: 30_000 })
      const delegate = forgetter.wrap({} as never)
      const { removed } = fieldsOf(forgetter)
      let [stored, edited] = [RingDesc.empty, RingDesc.empty]
      let expected: string[] = []
      for (const { action, pick } of steps) {
        system.time += 1000 * pick
        if (action === 'add') stored = stored.with([['abc'[pick % 3]!, I(system.wallNow() / 1000)]])
        else if (action === 'edit') {
          edited = delegate.heartbeat!(stored, system.wallNow())
          expected = stored.names().filter((id) => !edited.get(id))
        } else {
          stored = stored.with(expected.splice(0).map((id) => [id, undefined]))
          forgetter.heartbeatWritten()
        }
        expect([...removed.keys()]).toEqual(expected)
      }
    }),
    few,
  )
})

it('PendingRequests settles all requests of a kind when the ring has the latest, and keeps only the others', async () => {
  const states = ['ACTIVE', 'JOINING'] as const
  await fc.assert(
    fc.asyncProperty(
      history('set-state', 'set-read-only', 'claim-tokens', 'write', 'claimed', 'end'),
      async (steps) => {
        const requests = new PendingRequests()
        const { pending } = fieldsOf(requests)
        const unsettled = new Set<object>()
        let model: { kind: string; choice: number }[] = []
        for (const { action: kind, pick } of steps) {
          const choice = pick % 2
          const [state, readOnly, from] = [states[choice]!, choice === 1, `${choice}`]
          if (kind === 'write' || kind === 'claimed') {
            if (kind === 'write') requests.entryWritten(I(1, state, [], { readOnly }))
            else requests.claimed(from, undefined)
            model = model.filter(
              (each) => each.choice !== choice || (each.kind === 'claim-tokens') === (kind === 'write'),
            )
          } else if (kind === 'end') {
            requests.end(new Error('left'))
            model = []
          } else {
            for (const each of model) if (each.kind === kind && kind !== 'claim-tokens') each.choice = choice
            const added = { kind, choice }
            const settled = (): boolean => unsettled.delete(added)
            model.push(added)
            unsettled.add(added)
            requests.add({ kind, state: InstanceState[state], readOnly, from } as EntryRequest).then(settled, settled)
          }
          await settle()
          expect([[...unsettled], pending.length]).toEqual([model, model.length])
        }
      },
    ),
    few,
  )
})

it('SettingsWatch compares each set of settings once, and at most MAX_COMPARED_SETTINGS', () => {
  fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 30 }), { maxLength: 60, size: 'max' }), (factors) => {
      const options = ringOptions('me')
      const watch = new SettingsWatch(options)
      const now = options.system.wallNow()
      for (const replicationFactor of factors) {
        const versions = new Map([[SETTINGS_COMPONENT, packSettings({ replicationFactor })]])
        watch.check(RingDesc.of([['other', I(now / 1000, 'ACTIVE', [], { versions })]]), now)
      }
      expect(fieldsOf(watch).compared.size).toBe(Math.min(MAX_COMPARED_SETTINGS, new Set(factors).size))
    }),
    few,
  )
})

it('MemberRings, OwnedKeys and InstanceSlots list each ring and each instance once', async () => {
  await fc.assert(
    fc.asyncProperty(history('open', 'open', 'join', 'request', 'partitions'), async (steps) => {
      const members = new Members()
      const { memberlist, store, system } = members.parts('a')
      const rings = new MemberRings({ memberlist, store, system, logger: false })
      await members.join(memberlist)
      const { ownedKeys, rings: cache } = fieldsOf(rings)
      const { opened, options, readers } = fieldsOf(ownedKeys)
      const firstSeen = new Map<string, unknown>()
      const expectStable = (name: string, value: unknown): void => {
        if (!firstSeen.has(name)) firstSeen.set(name, value)
        expect(value).toBe(firstSeen.get(name))
      }
      for (const key of ['r0', 'r1'])
        await members.finish(store.update(key, ringDesc, (ring) => ring.with([['other', I(1, 'ACTIVE', [1])]])))
      for (const { action, pick } of steps) {
        const key = `r${pick % 2}`
        const open = (): Ring => rings.get(key, { instanceId: `i${pick % 3}`, heartbeatTimeoutMs: 60_000 + (pick % 4) })
        const rules = { heartbeatTimeoutMs: 1, excludedZones: [] }
        if (action === 'open') open()
        else if (action === 'join') await members.finish(Promise.allSettled([open().join({ tokens: 1 })]))
        else if (action === 'request') ownedKeys.owns({ ring: fnv1a32(key), token: pick, rules })
        else expectStable(`p${key}`, rings.partitionRing(`p${key}`))
        const all: Ring[] = cache.all()
        const listed: Ring[] = [...opened.values()].flat()
        expect(listed).toHaveLength(all.length)
        expect(all.every((ring) => listed.includes(ring) && options.has(ring))).toBe(true)
        expect([...readers.keys()].filter((id) => opened.has(id))).toEqual([])
        const { latest } = cache.slotsOf(key)
        const { byId } = fieldsOf(cache.slotsOf(key))
        for (const [id, slot] of byId) expectStable(`${key} ${id}`, slot)
        expect(latest === undefined || [...byId.values()].includes(latest)).toBe(true)
      }
      await members.finish(memberlist.close())
    }),
    { numRuns: runs(6) },
  )
})
