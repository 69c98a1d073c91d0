/** The record of the cluster that a data directory belongs to, and the rules for who may use the directory. */
import type { StoreMember } from '@hearsay/kv/internal'

export interface ClusterRecord {
  /**
   * The label that a `DataDir` compares while its store is not replicated. It stays empty for a composed member that
   * does not pass `label` to its `DataDir`, which may open the directory before it replicates the store.
   */
  readonly label: string
  /** The fingerprints of the encryption keys. */
  readonly keys: readonly string[]
  /** The member's label. Without it, an empty `label` or `keys` may only mean that the writer did not know them. */
  readonly memberLabel?: string | undefined
}

/** The options of a `DataDir` that describe its cluster. */
export interface ClusterOptions {
  readonly label?: string | undefined
  readonly labelMode?: string | undefined
  readonly keyFingerprints?: (() => readonly string[] | undefined) | undefined
}

/** A user of a directory. */
export interface Claim {
  readonly isOfMember: boolean
  readonly isLabelChanging: boolean
  /** Returns why a directory with this record belongs to another cluster, if it does. */
  objection(recorded: ClusterRecord, mayChangeLabel: boolean): string | undefined
  /** Returns the record to keep in place of one without an objection. */
  record(recorded: ClusterRecord | undefined): ClusterRecord
}

export function memberClaim(member: StoreMember, options: ClusterOptions): Claim {
  const { label, labelMode, encryption, isPartOfNode } = member
  // A member that sends plaintext despite its keys is turning encryption on or off, so they do not identify its
  // cluster.
  const keys = encryption.verifyOutgoing === false ? undefined : encryption.keyring.fingerprints()
  // The directory's own label also applies, if it has another than its member.
  const own = options.label ?? label
  const statesLabel = (recorded: ClusterRecord | undefined): boolean =>
    isPartOfNode || options.label !== undefined || Boolean(recorded?.label)
  return {
    isOfMember: true,
    isLabelChanging: labelMode === 'ignore',
    objection(recorded, mayChangeLabel) {
      const recordedLabel = recorded.memberLabel ?? (statesLabel(recorded) && own === label ? recorded.label : label)
      if (recordedLabel !== label && !mayChangeLabel) return otherLabel(recordedLabel, label)
      if (own !== label && recorded.label !== own && !mayChangeLabel) return otherLabel(recorded.label, own)
      if (recorded.keys.length > 0) return otherKeys(recorded, keys)
      const statesKeys = recorded.memberLabel !== undefined || isPartOfNode || options.keyFingerprints !== undefined
      if (!statesKeys || !keys?.length || encryption.verifyIncoming === false) return undefined
      return 'belongs to a cluster without encryption, but this member has encryption keys'
    },
    record: (recorded) => ({ label: statesLabel(recorded) ? own : '', keys: keys ?? [], memberLabel: label }),
  }
}

/** The claim of a store that is not replicated, or not yet. It leaves the record of a member as it is. */
export function optionsClaim({ label = '', labelMode, keyFingerprints }: ClusterOptions): Claim {
  const keys = keyFingerprints?.()
  return {
    isOfMember: false,
    isLabelChanging: labelMode === 'ignore',
    objection: (recorded, mayChangeLabel) =>
      recorded.label !== label && !mayChangeLabel ? otherLabel(recorded.label, label) : otherKeys(recorded, keys),
    record(recorded) {
      if (recorded?.memberLabel !== undefined && recorded.label === label) return recorded
      return { label, keys: (keyFingerprints ? keys : recorded?.keys) ?? [] }
    },
  }
}

const otherLabel = (recorded: string, own: string): string =>
  `belongs to the cluster with ${describe(recorded)}, but this member has ${describe(own)}`

const describe = (label: string): string => (label === '' ? 'no label' : `the label ${JSON.stringify(label)}`)

/** A rotation keeps a key in each step. */
const otherKeys = (recorded: ClusterRecord, keys: readonly string[] | undefined): string | undefined =>
  keys === undefined || recorded.keys.length === 0 || recorded.keys.some((key) => keys.includes(key))
    ? undefined
    : 'belongs to a cluster whose encryption keys this member does not have'
