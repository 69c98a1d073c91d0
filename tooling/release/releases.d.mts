/**
 * The commits by the stored formats that they add:
 *
 * - `607bccd`: `dataDir`, token files and key files.
 * - `46ded5b`: lease tables and keys.
 * - `addca39`: snapshots with a deletion log, and tick records.
 * - `ac46a89`: separate files for the deletion log.
 * - `9c2d927`: patched snapshots, withheld values, and the pair fields 17 and 18.
 * - `8a3fc914`: the tables of `postgresStorage` and `sqliteStorage`.
 * - `459834f2`, `c45f64cc`: none.
 * - `09d4d519`: the ring mark "kept".
 * - `0606ba66`: the cluster record of a `dataDir`, saved changes of key files, backups, and ring settings.
 * - `9e50f358`: the `replicas/` records of a `dataDir`, and the ring marks of `handover` and of paused heartbeats.
 */
export type Release =
  | '607bccd'
  | '46ded5b'
  | 'addca39'
  | 'ac46a89'
  | '9c2d927'
  | '8a3fc914'
  | '459834f2'
  | 'c45f64cc'
  | '09d4d519'
  | '0606ba66'
  | '9e50f358'
export declare const COMMITS: Readonly<Record<Release, string>>
export declare const DATA_WRITERS: readonly Release[]
export declare const RELEASE: Release
export declare function writersSince(first: Release): readonly Release[]
export declare function checkoutRoot(): string
export declare function missingHistory(root?: string): string | undefined
export declare function requireHistory(): void
export declare function git(...args: readonly string[]): Buffer
