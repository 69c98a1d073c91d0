/** The entry point for packages that define value types. */
export type * from './types/value-type.ts'
