/** Shared by the packages of hearsay. Not a public interface: it may change in any version. */

export * from './copies.ts'
export * from './entry-point.ts'
export * from './identifiers.ts'
export * from './incarnations.ts'
export { messageOf } from './logger.ts'
export * from './option-checks.ts'
export * from './request-definition.ts'
export * from './shared-warnings.ts'
export * from './standard-schema.ts'
export * from './system-option.ts'
export * from './text-files.ts'
export * from './timers.ts'
