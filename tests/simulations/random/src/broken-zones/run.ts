/** One run in which zones A and B lose their link while C reaches both, with memberlist or hearsay members. */
import { runMemberlist } from '../memberlist-baseline/members.ts'
import { formed } from '../profiles/formed.ts'
import { seedOf } from '../statistics/random.ts'

/** hearsay's default policy, the Go library, and hearsay's imitation of that library. */
export const implementations = ['hearsay', 'memberlist', 'faithful'] as const
export type Implementation = (typeof implementations)[number]

/** The parameters that all repetitions of a cell share. */
export interface Cell {
  readonly members: Implementation
  /** The sizes of the zones, as `A/B/C`. */
  readonly shape: string
  /** The program in `tests/programs/interop/bin` that runs the memberlist members. */
  readonly program: string
}

/** Events at all members since the link broke. All are false, because no member stops. */
export interface Totals {
  readonly deaths: number
  readonly suspicions: number
}

/** Results of one run. */
export interface Accusations {
  /** The totals after each second. */
  readonly totals: readonly Totals[]
  readonly trace: string
}

export const FAULT_SECONDS = 60
/** Includes time after the repair, when suspicions can still expire. */
export const COUNTED_SECONDS = 90
const QUIET_MS = 15_000

/** Performs one run. memberlist's runs are not seeded, and have no trace. */
export function breakLink(options: Cell & { readonly repetition: number; readonly bytes?: boolean }): Accusations {
  const { members, shape, program, repetition, bytes = false } = options
  const zones = shape.split('/').flatMap((size, index) => Array<string>(Number(size)).fill('ABC'[index]!))
  if (members === 'memberlist') {
    const settings = { zones, faultSeconds: FAULT_SECONDS, seconds: COUNTED_SECONDS }
    return { totals: runMemberlist<Totals[]>(program, 'TestBrokenZones', settings), trace: '' }
  }
  const profile = members === 'hearsay' ? 'improved' : 'faithful'
  const cluster = formed({ seed: seedOf('e24', shape, repetition), size: zones.length, profile, bytes })
  const zone = (name: string) => cluster.nodes.filter((_, index) => zones[index] === name)
  cluster.run(QUIET_MS)
  const counts = { deaths: 0, suspicions: 0 }
  cluster.observe({
    afterInput(_node, _input, effects) {
      for (const effect of effects) {
        if (effect.kind !== 'event') continue
        if (effect.event.type === 'fail') counts.deaths++
        if (effect.event.type === 'suspect') counts.suspicions++
      }
    },
  })
  cluster.network.cut(zone('A'), zone('B'))
  cluster.network.cut(zone('B'), zone('A'))
  const totals: Totals[] = []
  for (let second = 1; second <= COUNTED_SECONDS; second++) {
    cluster.run(QUIET_MS + second * 1000)
    totals.push({ ...counts })
    if (second !== FAULT_SECONDS) continue
    cluster.network.mend(zone('A'), zone('B'))
    cluster.network.mend(zone('B'), zone('A'))
  }
  return { totals, trace: cluster.trace.hash() }
}
