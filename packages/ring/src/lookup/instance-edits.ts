/** The differences between two versions of a ring, from which a snapshot is derived from the previous one. */
import { compareText } from '@hearsay/encoding/internal'
import type { InstanceDesc } from '../instances/instance-desc.ts'
import { insertionPoint, type RingDesc } from '../instances/ring-desc.ts'

/** An instance that was added, removed or rewritten. A tombstone counts as no entry. */
export interface InstanceEdit {
  /** The entry's name, which serves as the id because older writers leave the `id` field empty. */
  readonly name: string
  /** The position among the former instances, or for a new instance that of the first one after it. */
  readonly position: number
  readonly entry: InstanceDesc | undefined
  readonly former: InstanceDesc | undefined
}

/** Returns the edits from `before`, whose instances are `names`, to `ring`, in byte order of the names. */
export function editsBetween(before: RingDesc, names: readonly string[], ring: RingDesc): InstanceEdit[] {
  const edits: InstanceEdit[] = []
  let count = names.length
  let next = 0
  const add = (name: string, entry: InstanceDesc | undefined, former: InstanceDesc | undefined): void => {
    if (entry?.isTombstone) entry = undefined
    if (former?.isTombstone) former = undefined
    if (entry === former) return
    // After a full-state exchange, nearly every entry has a new heartbeat.
    const position = names[next] === name ? next : insertionPoint(names, name)
    next = position + 1
    edits.push({ name, position, entry, former })
    count += Number(former === undefined) - Number(entry === undefined)
  }
  ring.forEachUnlike(before, add)
  if (count === ring.size - ring.tombstoneCount) return edits
  // Some instances are gone without a tombstone.
  before.forEachUnlike(ring, (name, former, entry) => {
    if (entry === undefined) add(name, undefined, former)
  })
  return edits.sort((a, b) => compareText(a.name, b.name))
}

/** Applies edits to a copy of a list that has one item for each former instance. */
export function edited<Item>(
  list: readonly Item[],
  edits: readonly InstanceEdit[],
  itemOf: (entry: InstanceDesc, index: number) => Item,
): Item[] {
  const items: Item[] = []
  let read = 0
  for (let index = 0; index <= edits.length; index++) {
    const edit = edits[index]
    for (const end = edit?.position ?? list.length; read < end; read++) items.push(list[read]!)
    if (edit?.entry) items.push(itemOf(edit.entry, index))
    if (edit?.former) read++
  }
  return items
}
