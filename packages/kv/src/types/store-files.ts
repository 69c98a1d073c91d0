import type { ProblemFields } from '@hearsay/runtime'

/** @internal The directory in which a store is saved, as the other parts of its member find it. */
export interface StoreFiles {
  readonly path: string
  readonly incarnationStore: { load(): Promise<number | undefined>; save(incarnation: number): Promise<void> }
  /** Returns where an instance of a ring saves its tokens. */
  tokenStore(ringKey: string, instanceId: string): object
  /** Locks the directory, and restores the store. */
  open(): Promise<void>
  /** Saves the store now, and resolves with whether that has succeeded. */
  save(): Promise<boolean>
  problems(): readonly { readonly code: ProblemFields['code']; readonly message: string }[]
  /** Makes the final save, and resolves with the cause if a write is in no save. */
  close(): Promise<Error | undefined>
  /** Closes the files of a store that is not replicated. Rejects with WRITES_UNCONFIRMED if a write is in no save. */
  dispose(): Promise<void>
}

/** The settings of a store's member that say which cluster its files belong to. */
export interface StoreMember {
  readonly label: string
  readonly labelMode: string
  readonly encryption: {
    readonly keyring: { fingerprints(): readonly string[] }
    readonly verifyIncoming?: boolean | undefined
    readonly verifyOutgoing?: boolean | undefined
  }
  readonly isPartOfNode: boolean
}
