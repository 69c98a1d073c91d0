// Goal: the helpers of a registration and of a ring keep the invariants that they state beside their fields.
// Method: random histories, after each step of which their results and warnings are compared with a simple model.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { MAX_COMPARED_SETTINGS, SettingsWatch } from '../src/api/settings-watch.ts'
import { InstanceState } from '../src/instances/instance-desc.ts'
import { type ClusterView, SETTINGS_COMPONENT, withRandomId } from '../src/instances/marks.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { packSettings } from '../src/instances/stated-settings.ts'
import { Forgetter } from '../src/lifecycler/forgetter.ts'
import { Predecessors } from '../src/lifecycler/predecessors.ts'
import { type EntryRequest, PendingRequests } from '../src/lifecycler/registration.ts'
import { I } from './rings.ts'
import { settle, VirtualStore, VirtualSystem } from './virtual-store.ts'

const history = <const Action>(...actions: Action[]) =>
  fc.array(fc.record({ action: fc.constantFrom(...actions), pick: fc.nat(59) }), { maxLength: 25, size: 'max' })
const few = { numRuns: runs(30) }
const HERE = '10.0.0.1:7946'

function ringOptions(id: string) {
  const system = new VirtualSystem()
  const instance = { id, address: HERE }
  const warnings: Record<string, unknown>[] = []
  const logger = { warn: (_: string, fields = {}) => void warnings.push(fields) }
  return { key: 'ring', store: new VirtualStore(system), system, instance, logger, warnings }
}

it('Predecessors replaces exactly the entries of stopped processes at its address', async () => {
  const idOf = (pick: number): string => `web-0000000${pick % 4}`
  const cluster: ClusterView = {
    writesMarks: true,
    member: () => ({ address: HERE, isLive: false, isOurs: true }),
    isRunElsewhere: () => true,
    sharesAddress: () => false,
    allowsPause: () => false,
    watchReaders: () => () => {},
    watch: () => () => {},
  }
  await fc.assert(
    fc.property(history('here', 'here', 'elsewhere', 'leave', 'remove'), (steps) => {
      const predecessors = new Predecessors(ringOptions(idOf(0)), {}, cluster, new Uint32Array())
      const expected = new Set<string>()
      let stored = RingDesc.empty
      for (const [index, { action, pick }] of steps.entries()) {
        const name = idOf(pick)
        const versions = withRandomId(undefined, { name, address: action === 'elsewhere' ? '10.0.0.2:7946' : HERE })
        const entry = I(index + 1, action === 'leave' ? 'LEFT' : 'ACTIVE', [pick], { versions })
        stored = stored.with([[name, action === 'remove' ? undefined : entry]])
        expected[action === 'here' && name !== idOf(0) ? 'add' : 'delete'](name)
        const remaining = predecessors.replaceIn(stored, index === 0)
        expect(new Set(stored.names().filter((id) => !remaining.get(id)))).toEqual(expected)
      }
    }),
    few,
  )
})

it('Forgetter logs exactly what the latest edit removed, once its heartbeat is written', async () => {
  await fc.assert(
    fc.property(history('add', 'add', 'edit', 'edit', 'write'), (steps) => {
      const options = ringOptions('me')
      const { system, warnings } = options
      const forgetter = new Forgetter({ ...options, autoForgetAfterMs: 30_000 })
      const delegate = forgetter.wrap({} as never)
      let [stored, edited] = [RingDesc.empty, RingDesc.empty]
      let expected: string[] = []
      for (const { action, pick } of steps) {
        system.time += 1000 * pick
        if (action === 'add') stored = stored.with([['abc'[pick % 3]!, I(system.wallNow() / 1000)]])
        else if (action === 'edit') {
          edited = delegate.heartbeat!(stored, system.wallNow())
          expected = stored.names().filter((id) => !edited.get(id))
        } else {
          stored = stored.with(expected.map((id) => [id, undefined]))
          forgetter.heartbeatWritten()
          expect(warnings.splice(0).map(({ forgotten }) => forgotten)).toEqual(expected.splice(0))
        }
      }
    }),
    few,
  )
})

it('PendingRequests settles all requests of a kind when the ring has the latest, and no others', async () => {
  const states = ['ACTIVE', 'JOINING'] as const
  await fc.assert(
    fc.property(history('set-state', 'set-read-only', 'claim-tokens', 'write', 'claimed', 'end'), async (steps) => {
      const requests = new PendingRequests()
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
        expect([...unsettled]).toEqual(model)
      }
    }),
    few,
  )
})

it('SettingsWatch warns once of each set of other settings, and of at most MAX_COMPARED_SETTINGS', async () => {
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 4, max: 33 }), { maxLength: 60, size: 'max' }), (factors) => {
      const options = ringOptions('me')
      const watch = new SettingsWatch(options)
      const now = options.system.wallNow()
      for (const replicationFactor of factors) {
        const versions = new Map([[SETTINGS_COMPONENT, packSettings({ replicationFactor })]])
        watch.check(RingDesc.of([['other', I(now / 1000, 'ACTIVE', [], { versions })]]), now)
      }
      expect(options.warnings).toHaveLength(Math.min(MAX_COMPARED_SETTINGS, new Set(factors).size))
    }),
    few,
  )
})
