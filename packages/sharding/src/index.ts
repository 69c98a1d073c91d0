export { type MethodContext, methodContext } from './call-chain.ts'
export { ShardingError, type ShardingErrorCode } from './errors.ts'
export type { Methods, ShardedClientOptions, ShardedStateOptions } from './options.ts'
export { type KeyMethods, type ShardedState, type ShardingMetrics, shardedState } from './sharded-state.ts'
