/** The entry point for packages that define value types. */
export type * from './contract/value-type.ts'
