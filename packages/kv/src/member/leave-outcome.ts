/** The outcomes of a leave, and how each is reported. */
import type { ProblemLogger } from '@hearsay/runtime'
import { shown } from '@hearsay/runtime/internal'
import type { Peer } from '../sync/departures.ts'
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
  /** Whether this member has seeds, is none of them, and has never joined. */
  readonly isUnjoinedJob: boolean
  /** The keys of the writes that no member has confirmed, although a member or a disk was meant to have them. */
  readonly unconfirmedKeys: readonly string[]
  /** Those of them that `restore` could not merge. */
  readonly unmergedKeys: readonly string[]
  /** The keys of the edits that found nothing to remove, for lack of the cluster's store. No save includes them. */
  readonly ineffectiveKeys: readonly string[]
  /** Whether there is a write of a type that is not replicated. */
  readonly hasLocalWrite: boolean
  /** Whether members that stay have confirmed the store, or it is empty. */
  readonly isHeld: boolean
  /** The members that are meant to have the writes. */
  readonly peers: readonly Peer[]
}

const namesOf = (peers: readonly Peer[]): string =>
  peers
    .slice(0, MAX_NAMED_PEERS)
    .map(({ member }) => member)
    .join(', ')

/** Says which writes end with this member and why, or returns `undefined` if none do. */
function lossOf(facts: LeaveFacts, saveError: Error | undefined): string | undefined {
  const { isSaved, unconfirmedKeys, ineffectiveKeys } = facts
  if (isSaved && saveError && (unconfirmedKeys.length > 0 || facts.hasLocalWrite))
    return `latest writes are lost, because no peer has confirmed them and they could not be saved: ${saveError.message}. Give the member a dataDir that it can write to and that has free space, and repeat the writes`
  if (!isSaved && unconfirmedKeys.length > 0) return whyUnconfirmed(facts) // mutant: report-store
  if (ineffectiveKeys.length > 0)
    return `edit of ${shown(ineffectiveKeys[0])} had no effect, because the member had not received the store from its seeds. Check the seeds, set requireJoin, and repeat the edit`
  return undefined
}

function whyUnconfirmed({ isNameInUse, isUnjoinedJob, unmergedKeys, peers }: LeaveFacts): string {
  if (isNameInUse)
    return 'writes are lost, because another member has its name. Give each member a unique name, and repeat the writes'
  if (isUnjoinedJob)
    return 'writes are lost, because it never reached a seed. Check the seeds, the label and the encryption keys, and repeat the writes'
  if (unmergedKeys.length > 0)
    return `restored value of ${shown(unmergedKeys[0])} is lost, because its type is undeclared, or differs from the key's. Declare the type or delete the key, and restore again`
  if (peers.length === 0)
    return 'writes may be lost, because a member that was meant to have them had stopped when it joined. Repeat the writes when that member has returned'
  if (peers.every(({ hasLeft }) => hasLeft))
    return `writes may be lost, because the members that save the store (${JSON.stringify(namesOf(peers))}) left before they confirmed them. Repeat the writes when one has returned, or use dataDir`
  return `writes may be lost, because no peer (${JSON.stringify(namesOf(peers))}) has confirmed them. Repeat the writes; ${REMEDY}`
}

/** Throws WRITES_UNCONFIRMED if writes end with this member. Warns if only its copy of the store may. */
export function reportLeave(
  facts: LeaveFacts,
  saveError: Error | undefined,
  store: { readonly logger: Pick<ProblemLogger, 'warn'> | undefined; keys(): readonly string[] },
): void {
  const loss = lossOf(facts, saveError)
  if (loss)
    throw new KvError('WRITES_UNCONFIRMED', `this member has left, and its ${loss}.`, saveError && { cause: saveError })
  const lacking = facts.peers.filter(({ hasLeft }) => !hasLeft)
  if (facts.isSaved || facts.isHeld || lacking.length === 0) return
  store.logger?.warn(
    `this member is leaving before a peer has confirmed its store, so data that the other members no longer have is lost; ${REMEDY}`,
    { peers: namesOf(lacking), keys: store.keys().length, code: 'HEARSAY_STORE_NOT_TRANSFERRED' },
  )
}
