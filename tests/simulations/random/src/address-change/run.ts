/** A member stops, and returns under the same name at another address. */
import type { SimNode } from '@hearsay/simulator'
import { formed } from '../profiles/formed.ts'
import { profiles } from '../profiles/profile.ts'
import { seedOf } from '../statistics/random.ts'

/** The policy that members follow: memberlist's or hearsay's. */
export type Kind = 'faithful' | 'improved'

/** Parameters of one run. */
export interface Move {
  readonly size: number
  readonly others: Kind
  readonly mover: Kind
  /** Whether the member leaves gracefully or crashes. */
  readonly way: 'leaves' | 'crashes'
  readonly awayMs: number
  readonly repetition: number
  readonly bytes?: boolean
}

/** Results of one run. */
export interface Moved {
  /**
   * Seconds from the restart until all members have the new address, or `undefined` if the time limit was reached
   * first.
   */
  readonly known: number | undefined
  /** Number of members that reported a name conflict at any time. */
  readonly deceived: number
  readonly trace: string
}

/** Time after the join by which gossip about the member has ceased. */
const SETTLED_MS = 40_000
const LEAVE_LIMIT_MS = 20_000
const LIMIT_MS = 300_000

/** Joins a member, stops it, restarts it at a new address, and waits until all members have that address. */
export function move({ size, others, mover, way, awayMs, repetition, bytes = false }: Move): Moved {
  const seed = seedOf('e23', size, way, awayMs, repetition)
  const cluster = formed({ seed, size: size - 1, profile: others, bytes })
  const { world, nodes } = cluster
  const [first] = nodes as readonly SimNode[] as [SimNode]
  const node = cluster.add({ name: 'mover', policy: profiles[mover].policy })
  node.join([first])
  cluster.run(SETTLED_MS)
  const deceived = new Set<SimNode>()
  let hasLeft = false
  cluster.observe({
    afterInput(at, _input, effects) {
      for (const effect of effects) {
        if (effect.kind === 'event' && effect.event.type === 'conflict' && at !== node) deceived.add(at)
        hasLeft ||= at === node && effect.kind === 'settle' && effect.outcome.type === 'leave'
      }
    },
  })
  if (way === 'crashes') node.crash()
  else {
    node.leave()
    world.runUntil(() => hasLeft, world.now + LEAVE_LIMIT_MS)
    node.retire()
  }
  cluster.run(world.now + awayMs)
  node.restart({ incarnation: 'higher', address: 'new', seeds: [first] })
  const backAtMs = world.now
  const isKnown = (): boolean => nodes.every(({ machine }) => machine.member(node.name)?.address === node.endpoint)
  const inTime = world.runUntil(isKnown, backAtMs + LIMIT_MS)
  return {
    known: inTime ? (world.now - backAtMs) / 1000 : undefined,
    deceived: deceived.size,
    trace: cluster.trace.hash(),
  }
}
