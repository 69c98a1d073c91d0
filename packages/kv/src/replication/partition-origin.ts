/**
 * Attributes the entries of a partition ring, which have no field for hearsay's mark, to their programs. An application
 * that restarts without a snapshot gets its own ring back from a server, and must not take it for that server's.
 */
import type { Entry } from './entry.ts'

/** The partition rings of Mimir, Loki and Tempo, whose keys are fixed apart from a prefix. */
const SERVER_KEY = /(ingester|live-?store|usage-tracker|dataobj-consumer)-partitions/

/** What a local partition owner knows about its ring. */
export interface PartitionClaim {
  /** The owner's option of that name. */
  readonly hasForeignOwners: boolean | undefined
  /** Entries up to this wall-clock time may be from an earlier run of the application. */
  readonly inheritsUntilMs: number
}

export interface Namesakes {
  /** Whether a dskit member has this name. */
  isMember(id: string): boolean
  /** Whether another program's instance has this id in some ring. */
  isInstance(id: string): boolean
}

export const isPartitionRing = ({ type }: Entry): boolean => type.codecId === 'partitionRingDesc'

const isOwnerIn = ({ type, state }: Entry, name: string): boolean => type.originOf!(state, name) !== 'creator'

/** An owner is named after its instance, optionally with a partition id. */
const instanceOf = (owner: string): string => owner.replace(/\/\d+$/, '')

/** A partition ring in which this member is an owner. */
export class OwnedRing {
  /** Whether other programs have owners in it, or `undefined` if that can only be inferred. */
  hasForeignOwners: boolean | undefined
  #inheritsUntilMs = Number.NEGATIVE_INFINITY
  #instance = ''
  /** Stays set, because the namesake may stop while its entries remain. */
  #seemsShared = false

  constructor(key: string) {
    this.hasForeignOwners = SERVER_KEY.test(key) || undefined
  }

  addOwner(name: string, claim: PartitionClaim): void {
    this.hasForeignOwners = claim.hasForeignOwners ?? this.hasForeignOwners
    // Whatever has arrived since the first owner started was written by a running program.
    if (this.#instance === '') this.#inheritsUntilMs = claim.inheritsUntilMs
    this.#instance = instanceOf(name)
  }

  /** Whether the entries of unknown writers appear to be from an earlier run of this application. */
  inherits(entry: Entry, unknown: readonly string[], { isMember, isInstance }: Namesakes): boolean {
    if (this.hasForeignOwners !== undefined || this.#seemsShared) return false
    const ids = unknown.filter((name) => isOwnerIn(entry, name)).map(instanceOf)
    // If this owner has a server's name too, both are named after their hosts, and names show nothing.
    this.#seemsShared = !isMember(this.#instance) && ids.some((id) => isMember(id) || isInstance(id))
    const dates = unknown.flatMap((name) => entry.type.datesOf!(entry.state, name)?.writtenAtMs ?? [])
    return !this.#seemsShared && dates.some((atMs) => atMs <= this.#inheritsUntilMs)
  }

  /** Names only suggest another program. To discard entries, it must have an owner in the current cluster. */
  mayDiscard(entry: Entry, isCurrentForeign: (name: string) => boolean): boolean {
    const owners = entry.type.names(entry.visible).filter((name) => isOwnerIn(entry, name))
    return this.hasForeignOwners ?? owners.some(isCurrentForeign)
  }
}

/** Returns the partitions that have owners, but no foreign ones. */
export function ownPartitions(entry: Entry, isForeign: (owner: string) => boolean): string[] {
  const { type, state } = entry
  const isPartition = (name: string): boolean => !isOwnerIn(entry, name)
  const ownedBy = (isSelected: (owner: string) => boolean): string[] =>
    type.names(type.without!(state, (name) => isPartition(name) || !isSelected(name))).filter(isPartition)
  const shared = new Set(ownedBy(isForeign))
  return ownedBy((owner) => !isForeign(owner)).filter((id) => !shared.has(id))
}
