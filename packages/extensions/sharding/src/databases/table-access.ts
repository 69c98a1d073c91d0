/** What a sharded state needs from the ready-made storage in order to check it, apart from its callbacks. */

export interface TableAccess {
  /** The name of the table, quoted for SQL. */
  readonly name: string
  /** Makes the table that of a sharded state. Rejects with CONFIG_INVALID if it is another's, or cannot keep data. */
  claim(state: string): Promise<void>
  /** Resolves with text that two storages share only if they have one table. It may change at any time. */
  identify(): Promise<string>
}

/** Works across two copies of this package. */
const ACCESS = Symbol.for('hearsay.sharding.tableAccess')

/** Marks a storage and each of its callbacks, because an application may spread the first or pick the others. */
export function attachAccess(storage: object, access: TableAccess): void {
  for (const part of [storage, ...Object.values(storage)]) Reflect.set(Object(part), ACCESS, access)
}

export const accessOf = (options: { readonly load?: unknown; readonly save?: unknown }): TableAccess | undefined =>
  [options.save, options.load, options].map((part) => Object(part)[ACCESS]).find(Boolean)
