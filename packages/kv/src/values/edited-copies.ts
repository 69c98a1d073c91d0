/**
 * Recognizes an edit of a copy that was read from a store, as in `update(() => earlier.set('a', 1))`. Storing it
 * removes whatever was added since the read, which differs from a deliberate restore or replacement only in how it was
 * made.
 */

/**
 * The parts of a copy that a chain of edits has replaced or removed, latest first. Every other part of the copy is
 * still in the result, so the copy itself need not be retained.
 */
export interface CopyEdits {
  readonly parts: string | readonly string[]
  readonly previous: CopyEdits | undefined
}

export const NO_PARTS: CopyEdits = { parts: [], previous: undefined }

/** The results of edits of a copy. */
export const editedCopies = new WeakMap<object, CopyEdits>()

/** Whether `removed` has a part that the copy never had. */
export function hasUnseen(removed: readonly string[], edits: CopyEdits): boolean {
  const unseen = new Set(removed)
  for (let edit: CopyEdits | undefined = edits; edit && unseen.size > 0; edit = edit.previous)
    for (const part of [edit.parts].flat()) unseen.delete(part)
  return unseen.size > 0
}
