/** The identity of the overview's rows. The page's script includes this file, so it must not import server code. */

/** For each list in the overview, the field that identifies its rows. */
export const rowKeys = {
  members: 'name',
  events: 'id',
  rings: 'key',
  partitionRings: 'key',
  keys: 'key',
  changes: 'id',
  traffic: 'at',
} as const

/** Name of a list. */
export type ListName = keyof typeof rowKeys

/** Returns the key that identifies a row in its list. */
export const keyOfRow = (list: ListName, row: object): string => String((row as Record<string, unknown>)[rowKeys[list]])
