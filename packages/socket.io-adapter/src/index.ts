export type { ClusterNode } from './cluster-node.ts'
export { createAdapter } from './create-adapter.ts'
export { BroadcastOperator, Emitter } from './emitter.ts'
export type { AdapterOptions, EmitterOptions } from './options.ts'
