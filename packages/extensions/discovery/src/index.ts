export { fileProvider } from './file-provider.ts'
export type { JoinRetry, SeedOptions } from './options.ts'
export { type JoinFailure, SeedJoiner, type SeedJoinerOptions } from './seed-joiner.ts'
export type { SeedProvider, SeedSource, SeedStatus } from './seed-list.ts'
