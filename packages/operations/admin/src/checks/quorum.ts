/** Checks whether reads and writes in a ring still reach a majority of replicas. */
import type { InstanceView } from '@hearsay/ring'
import { operationMasks } from '../dskit/operations.ts'
import { isIngesterRing } from './components.ts'
import type { RingFacts } from './facts.ts'
import type { Quorum } from './findings.ts'
import { hasHandover, isEmpty, isNew } from './handover-marks.ts'
import { isKept, needsQuorum } from './ring-health.ts'

/** The ring operation for writes. The distributors of Mimir and Loki do not replace a replica that is leaving. */
const write = operationMasks['write-no-extend']

/** Returns a ring's quorum status, or `undefined` if the ring needs no quorum or has no tokens. */
export function quorumOf(ring: RingFacts): Quorum | undefined {
  const { view } = ring
  if (!needsQuorum(ring) || view.tokenCount === 0) return undefined
  if (hasHandover(view)) return quorumWithHandover(ring)
  // Distributors write to a shuffle shard, which omits read-only ingesters.
  const readOnly = view.instances.filter(({ isReadOnly }) => isReadOnly && isIngesterRing(ring.key))
  const writable = view.without(new Set(readOnly.map(({ id }) => id)))
  return { reads: succeeds(() => view.replicationSet(operationMasks.read)), writes: servesAllKeys(writable) }
}

/**
 * With `handover`, an instance that joins or leaves costs no key a replica, and reads need the same replicas as writes.
 * A restarted instance that copies its keys does cost one. The status of the moves tells it from a new one, and so
 * does its entry unless that was removed meanwhile.
 */
function quorumWithHandover({ view, moves }: RingFacts): Quorum | undefined {
  const unavailable = new Set(moves?.unavailable)
  const isJoining = (each: InstanceView): boolean => isEmpty(each) && (moves ? !unavailable.has(each.id) : isNew(each))
  const isLeaving = (each: InstanceView): boolean =>
    each.state === 'LEAVING' && each.isHeartbeatHealthy && !isKept(each)
  const without = (isLeftOut: (each: InstanceView) => boolean): RingFacts['view'] =>
    view.without(new Set(view.instances.filter(isLeftOut).map(({ id }) => id)))
  if (view.instances.every(isJoining)) return undefined
  const holds = hasMajorities(without((each) => isJoining(each) || isLeaving(each)))
  // Until a leave has finished, its instance still serves, so a quorum that is lost without it may hold with it.
  return !holds && view.instances.some(isLeaving) ? undefined : { reads: holds, writes: holds }
}

/** Whether every key has as many healthy ACTIVE replicas as the ring's clients need. */
export const servesAllKeys = (view: RingFacts['view']): boolean =>
  holdsForAllKeys(view, (token) => succeeds(() => view.get({ token }, write)))

/** The internal method of a `RingView` that returns a key's replicas, however few are available. */
interface WithCandidates {
  candidates(key: { readonly token: number }, operation: typeof write): readonly InstanceView[]
}

/** With `handover`, a quorum is a majority of the replicas that a key has, which may be fewer than the factor. */
const hasMajorities = (view: RingFacts['view']): boolean =>
  holdsForAllKeys(view, (token) => {
    const replicas = (view as RingFacts['view'] & WithCandidates).candidates({ token }, write)
    return 2 * replicas.filter((instance) => instance.serves(write)).length > replicas.length
  })

function holdsForAllKeys(view: RingFacts['view'], hasQuorum: (token: number) => boolean): boolean {
  // Testing the key just before each token of a failing instance finds any loss of quorum. Key 0 covers a ring with too
  // few instances.
  const failing = view.instances.filter((instance) => !instance.serves(write))
  const keys = [0, ...failing.flatMap(({ tokens }) => Array.from(tokens, (token) => (token - 1) >>> 0))]
  return view.tokenCount > 0 && keys.every(hasQuorum)
}

function succeeds(lookup: () => unknown): boolean {
  try {
    lookup()
    return true
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === 'NOT_ENOUGH_REPLICAS') return false
    throw error
  }
}

export function describeQuorum({ reads, writes }: Quorum): string {
  if (reads === writes) return reads ? 'reads and writes still have quorum' : 'reads and writes have lost quorum'
  return reads ? 'writes have lost quorum, reads still have it' : 'reads have lost quorum, writes still have it'
}
