/** The outcomes of a leave, and how each is reported. */
import type { ProblemLogger } from '@hearsay/runtime'
import { KvError } from '../types/errors.ts'

/** Maximum number of peers in one message. */
const MAX_NAMED_PEERS = 10
const REMEDY =
  'allow leave() more time, check the link and the clocks, limits, value types and kvTraffic of the peers, or use dataDir'

/** What is known when the handover has ended. A write is the application's, on this member, and may be a deletion. */
export interface LeaveFacts {
  /** Whether the store has a `DataDir`. */
  readonly isSaved: boolean
  readonly isNameInUse: boolean
  /** Whether this member has seeds, is not one of them, and has never been in a cluster. */
  readonly isUnjoined: boolean
  /** Whether there is a write that no other member is known to have. */
  readonly hasUnconfirmedWrite: boolean
  /** Whether such a write is meant for a member that may be running, or for a cluster that this one does not seed. */
  readonly isWriteAwaited: boolean
  /** Whether members that stay have confirmed the store, or it is empty. */
  readonly isHeld: boolean
  /** The members that stay, or were declared dead recently and have not been replaced. */
  readonly peers: readonly string[]
}

/** The outcomes that begin with `lost` make the leave reject, and `unconfirmed` is logged. */
export function outcomeOf(facts: LeaveFacts, hasSaveFailed: boolean) {
  if (facts.isSaved) return hasSaveFailed && facts.hasUnconfirmedWrite ? 'lost-unsaved' : 'saved'
  if (facts.hasUnconfirmedWrite && facts.isNameInUse) return 'lost-name-in-use'
  if (facts.hasUnconfirmedWrite && facts.isUnjoined) return 'lost-unjoined'
  if (facts.isWriteAwaited) return 'lost-unconfirmed' // mutant: report-store
  if (facts.isHeld) return 'confirmed'
  return facts.peers.length === 0 ? 'last-member' : 'unconfirmed'
}

/** Throws WRITES_UNCONFIRMED if writes end with this member. Warns if only its copy of the store may. */
export function reportLeave(
  facts: LeaveFacts,
  saveError: Error | undefined,
  store: { readonly logger: Pick<ProblemLogger, 'warn'> | undefined; keys(): readonly string[] },
): void {
  const peers = facts.peers.slice(0, MAX_NAMED_PEERS).join(', ')
  const loss = (text: string): KvError =>
    new KvError('WRITES_UNCONFIRMED', `this member has left, and its ${text}.`, saveError && { cause: saveError })
  switch (outcomeOf(facts, saveError !== undefined)) {
    case 'lost-unsaved':
      throw loss(
        `latest writes are lost, because no peer has confirmed them and they could not be saved: ${saveError!.message}. Give the member a dataDir that it can write to and that has free space, and repeat the writes`,
      )
    case 'lost-name-in-use':
      throw loss(
        'writes are lost, because another member has its name. Give each member a unique name, and repeat the writes',
      )
    case 'lost-unjoined':
      throw loss(
        'writes are lost, because it never reached a seed. Check the seeds, the label and the encryption keys, and repeat the writes',
      )
    case 'lost-unconfirmed':
      throw loss(
        `writes may be lost, because no peer (${JSON.stringify(peers)}) has confirmed them. Repeat the writes; ${REMEDY}`,
      )
    case 'unconfirmed':
      store.logger?.warn(
        `this member is leaving before a peer has confirmed its store, so data that the other members no longer have is lost; ${REMEDY}`,
        { peers, keys: store.keys().length, code: 'HEARSAY_STORE_NOT_TRANSFERRED' },
      )
  }
}
