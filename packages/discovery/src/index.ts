export { fileProvider } from './file-provider.ts'
export type { JoinRetry, SeedOptions } from './options.ts'
export { type JoinFailure, SeedJoiner, type SeedJoinerOptions } from './seed-joiner.ts'
export { MAX_PROVIDED_SEEDS, type SeedProvider, type SeedSource, type SeedStatus } from './seed-list.ts'
