/** A cluster in three zones: A and B lose their link, and C reaches both. */

import { World } from '@hearsay/simulator'
import { pick } from '../harness/pick.ts'

export type Shape = readonly [a: number, b: number, c: number]

export interface ZoneCase {
  readonly seed: number
  readonly shape: Shape
  readonly fault: 'drop' | 'reject'
  /** Whether only the traffic from A to B is affected. */
  readonly isOneWay: boolean
  /** `tcp` carries packets on open connections. The writers of the real transport are not simulated. */
  readonly transport: 'udp' | 'tcp'
  readonly loss: number
  /** The one-way delay between two zones. */
  readonly delayMs: number
  /** Whether a zone's members have consecutive names, and are therefore probed in a row. */
  readonly isSorted: boolean
  /** `deploy` replaces each member of C during the fault. With `crash`, a further member dies shortly before it. */
  readonly churn: 'none' | 'deploy' | 'crash'
}

const MIN_MEMBERS = 3
const MAX_MEMBERS = 60

export function drawZoneCase(seed: number, given?: Shape): ZoneCase {
  const random = new World({ seed }).random('case')
  const oneOf = <T>(...values: T[]): T => pick(random, values)
  // The size is uniform on a logarithmic scale.
  const size = Math.floor(MIN_MEMBERS * ((MAX_MEMBERS + 1) / MIN_MEMBERS) ** random())
  const c = Math.min(size - 2, oneOf(1, 1, 2, 2, Math.ceil(size / 3)))
  const a = oneOf(1, size - c - 1, (size - c) >> 1, 1 + Math.floor(random() * (size - c - 1)))
  const shape = given ?? [a, size - a - c, c]
  return {
    seed,
    shape,
    fault: oneOf('drop', 'reject'),
    isOneWay: oneOf(false, false, true),
    transport: oneOf('udp', 'udp', 'tcp'),
    loss: oneOf(0, 0.01),
    delayMs: oneOf(0.2, 2, 20, 80),
    isSorted: oneOf(true, false),
    churn: oneOf('none', 'crash', shape[2] === 2 ? 'deploy' : 'none', shape[2] === 2 ? 'deploy' : 'none'),
  }
}
