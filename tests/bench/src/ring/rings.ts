/** Deterministic rings for the benchmarks. */
import { InstanceDesc } from '@hearsay/ring/src/instances/instance-desc.ts'
import { RingDesc } from '@hearsay/ring/src/instances/ring-desc.ts'
import { randomBytes } from '../inputs.ts'

/** The heartbeat time of every instance, in Unix seconds. */
export const NOW_S = 1_700_000_000
/** {@link NOW_S} in milliseconds, for views and merges. */
export const NOW_MS = (NOW_S * 1000) as never

/** The parameters of a generated ring. */
export interface Shape {
  readonly instances: number
  readonly zones: number
  /** Number of tokens per instance. */
  readonly tokens: number
  /** Selects a different set of random tokens. */
  readonly draw?: number
  /** Returns the state of the instances in a zone. Default ACTIVE. */
  readonly state?: (zone: number) => number
}

/** Builds a ring with unique random tokens. */
export function ringOf({ instances, zones, tokens, draw = 0, state = () => 0 }: Shape): RingDesc {
  const all = new Uint32Array(randomBytes(4 * (instances * tokens + draw)).buffer.slice(4 * draw))
  const taken = new Set(all)
  for (let index = 0; taken.size < all.length; index++) taken.add(Math.imul(index, 2_654_435_761) >>> 0)
  const each = Uint32Array.from(taken)
  return RingDesc.of(
    Array.from({ length: instances }, (_, index) => {
      const id = `ingester-${index}`
      const zone = index % zones
      const entry = new InstanceDesc({
        id,
        addr: `10.0.${index >> 8}.${index & 255}:9095`,
        timestamp: NOW_S,
        state: state(zone),
        zone: `zone-${zone}`,
        registeredTimestamp: NOW_S - 100_000,
        tokens: each.slice(index * tokens, (index + 1) * tokens),
      })
      return [id, entry] as const
    }),
  )
}
