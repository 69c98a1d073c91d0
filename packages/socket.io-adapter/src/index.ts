export type { ClusterNode } from './cluster-node.ts'
export { createAdapter } from './create-adapter.ts'
export { type BroadcastOperator, Emitter } from './emitter.ts'
export type { AdapterOptions, EmitterOptions } from './options.ts'
