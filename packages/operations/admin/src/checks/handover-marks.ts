/** What the entries of a ring show about `handover`. */
import type { InstanceView } from '@hearsay/ring'
import type { AdminRingView } from '../admin-node.ts'

/** The key in `versions` of an instance with `handover`. Its value says which data the instance has. */
const HANDOVER_COMPONENT = 0x6865_6177n
const NO_DATA = 1n
/** The values from here on name the layout whose data the instance has. */
const FIRST_LINEAGE = 3n
/** The key in `versions` of an instance that has not been ACTIVE since its entry was created. */
const NEW_COMPONENT = 0x6865_6179n

/** Whether moves place the ring's keys. */
export function hasHandover({ instances }: Pick<AdminRingView, 'instances'>): boolean {
  const holders = instances.filter(({ tokens }) => tokens.length > 0)
  const hasPlacedData = ({ versions }: InstanceView): boolean =>
    (versions.get(HANDOVER_COMPONENT) ?? 0n) >= FIRST_LINEAGE
  return holders.some(hasPlacedData) || (holders.length > 0 && holders.every(isEmpty))
}

/** Whether an instance with `handover` is yet to copy its data. */
export const isEmpty = ({ versions }: InstanceView): boolean => versions.get(HANDOVER_COMPONENT) === NO_DATA

/** Whether an instance has never been ACTIVE. */
export const isNew = ({ versions }: InstanceView): boolean => versions.has(NEW_COMPONENT)
