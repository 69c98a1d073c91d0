export { type MethodContext, methodContext } from './calls/call-chain.ts'
export { ShardingError, type ShardingErrorCode } from './errors.ts'
export { type KeyMethods, type ShardedState, type ShardingMetrics, shardedState } from './node/sharded-state.ts'
export type { Methods, ShardedClientOptions, ShardedStateOptions } from './options.ts'
