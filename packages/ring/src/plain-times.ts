/**
 * The methods of a ring's value type that take a time, declared for plain numbers such as `Date.now()`. A program that
 * uses only the codec then needs no `asUnixMs` from `@hearsay/kv`. The types are spelled out, because an application's
 * declarations could not name those of a package that it has not installed.
 */
export type WithPlainTimes<State> = {
  /** Merges `incoming` into `state`. `change` has the entries that won, or is `undefined` if none did. */
  merge(state: State, incoming: State, wallNow: number): { readonly state: State; readonly change: State | undefined }
  /** Applies a local edit: like `merge`, but an entry that is missing from `next` becomes a tombstone. */
  replace(state: State, next: State, wallNow: number): { readonly state: State; readonly change: State | undefined }
  /** Removes the tombstones older than `olderThan`, or all of them if it is `undefined`. */
  dropTombstones(
    state: State,
    olderThan: number | undefined,
  ): { readonly state: State; readonly removedCount: number; readonly remainingCount: number }
}
