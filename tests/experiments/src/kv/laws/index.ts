/** All invariants of the store simulation. */
import { boundedQueues } from './bounded-queues.ts'
import { confirmedUpdates } from './confirmed-updates.ts'
import { convergence } from './convergence.ts'
import { editScope } from './edit-scope.ts'
import { exactCounters } from './exact-counters.ts'
import { honestProof } from './honest-proof.ts'
import type { KvLaw } from './law.ts'
import { lineOrder } from './line-order.ts'
import { newsQueued } from './news-queued.ts'
import { noKeyResurrection } from './no-key-resurrection.ts'
import { noResurrection } from './no-resurrection.ts'
import { versionOrder } from './version-order.ts'

/** The invariants, in the order in which reports list them. */
export const kvLaws: readonly KvLaw[] = [
  convergence,
  noResurrection,
  noKeyResurrection,
  confirmedUpdates,
  honestProof,
  exactCounters,
  boundedQueues,
  lineOrder,
  versionOrder,
  newsQueued,
  editScope,
]
