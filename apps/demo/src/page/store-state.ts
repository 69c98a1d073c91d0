/** The state of the replicated store as the JSON that the page displays. */
import type { RingPictureJson } from '@hearsay/admin/internal'
import { fnv1a32 } from '@hearsay/node'
import type { Tally } from '../store/ledger.ts'
import type { Cause, KeyMove } from '../store/movement.ts'
import type { StoreOperator } from '../store/operator.ts'
import { storeKeys } from '../store/protocol.ts'

export interface KeyJson extends KeyMove, Pick<Tally, 'lost' | 'unreadable'> {
  readonly key: string
  /** The key's place on the ring, from 0 to 1. */
  readonly position: number
  /** The members whose processes have the key. */
  readonly holders: readonly string[]
  /** Those of them that may lack its latest write. */
  readonly behind: readonly string[]
}

export interface StoreJson extends Tally {
  readonly isStarted: boolean
  /** Number of writes that were not acknowledged. */
  readonly failed: number
  /** The ring, and the member whose view it is. Absent if no member runs. */
  readonly ring: { readonly picture: RingPictureJson; readonly member: string } | undefined
  readonly blockers: readonly string[]
  /** The latest change of the members. */
  readonly change:
    | { readonly causes: readonly (readonly [name: string, Cause])[]; readonly isMoving: boolean }
    | undefined
  readonly keys: readonly KeyJson[]
}

export function storeJson(store: StoreOperator): StoreJson {
  const { ledger, isStarted, ring, blockers, movement, isMoving, holders } = store
  const keyJson = (key: string): KeyJson => {
    const { lost, unreadable } = ledger.tally([key])
    const own = holders.filter(({ replica }) => replica.keys.includes(key))
    return {
      key,
      position: fnv1a32(key) / 2 ** 32,
      holders: own.map(({ name }) => name).sort(),
      behind: own.flatMap((each) => (store.mayBeBehind(each) ? each.name : [])).sort(),
      ...(movement?.of(key, holders) ?? { from: [], to: [] }),
      lost,
      unreadable,
    }
  }
  return {
    ...ledger.tally(),
    isStarted,
    failed: ledger.failedCount,
    ring: ring && { picture: ring.picture, member: ring.member },
    blockers,
    change: movement && { causes: [...movement.causes], isMoving },
    keys: storeKeys.map(keyJson),
  }
}
