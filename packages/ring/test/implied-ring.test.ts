// Goal: a view that is derived from an earlier one has the heartbeats of a view that is built from scratch.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { withPause } from '../src/instances/heartbeat-pause.ts'
import { withMark } from '../src/instances/marks.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { I, ring } from './rings.ts'

const START = 1_500_000
const paused = (mark: number | undefined, second: number, pause = 120) =>
  I(second, 'ACTIVE', [], { versions: withPause(withMark(undefined, mark), pause) })

it('dates a paused heartbeat by its member, or by the end of the pause without membership', () => {
  const now = (START + 200) * 1000
  const silentSince = (mark: number) => [undefined, Number.POSITIVE_INFINITY, now - 20_000, undefined][mark]
  const entries = ring({
    alive: paused(1, START),
    suspect: paused(2, START),
    unknown: paused(3, START),
    unmarked: paused(undefined, START),
    unpaused: paused(1, START, 0),
  })
  const ages = (view: RingView) => view.instances.map(({ heartbeatAtMs }) => (now - heartbeatAtMs) / 1000)
  expect(ages(new RingView(entries, now, { silences: { version: 0, silentSince } }))).toEqual([5, 45, 200, 200, 200])
  expect(ages(new RingView(entries, now))).toEqual([80, 80, 80, 200, 200])
})

it('derives the same view after any edits, status changes and clock steps', async () => {
  const step = fc.record({
    kind: fc.constantFrom('pause', 'heartbeat', 'remove', 'tombstone', 'suspect', 'alive', 'wait'),
    mark: fc.integer({ min: 1, max: 4 }),
    seconds: fc.integer({ min: -5, max: 40 }),
  })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
      const since = new Map<number, number>()
      const silences = { version: 0, silentSince: (mark: number) => since.get(mark) }
      let [desc, second] = [RingDesc.empty, START]
      let view: RingView | undefined
      for (const { kind, mark, seconds } of steps) {
        const entries = {
          pause: paused(mark, second - seconds),
          heartbeat: paused(mark, second, 0),
          tombstone: I(second, 'LEFT'),
          remove: undefined,
        }
        if (kind === 'wait') second += seconds
        else if (kind === 'suspect' || kind === 'alive') {
          since.set(mark, kind === 'alive' ? Number.POSITIVE_INFINITY : second * 1000)
          silences.version++
        } else desc = desc.with([[`i${mark}`, entries[kind]]])
        view = new RingView(desc, second * 1000, { silences }, view)
        expect(view.instances).toEqual(new RingView(desc, second * 1000, { silences }).instances)
      }
    }),
  )
})
