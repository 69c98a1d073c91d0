/** The advice in error messages that differs between a standalone store and the store of a node. */
import type { KvStoreOptions } from './options.ts'

export interface Remedies {
  /** Completes the advice "declare its type …" in an error message. */
  readonly declareType: string
  /** The advice for a store without a membership layer. */
  readonly attach: string
}

const standalone: Remedies = {
  declareType: 'with the `types` option or `store.declare`',
  attach: 'Pass store.delegate() to memberlist.use(), or preferably call replicate(), before the memberlist starts.',
}
const ofNode: Remedies = {
  declareType: 'with the `values` option or `kv.declare`',
  attach: 'A node replicates its store only with kvTraffic, which the serf and alertmanager profiles disable.',
}

/** Returns the error advice for a standalone store or for a node's store, depending on the options. */
export const remediesOf = (options: KvStoreOptions): Remedies => (options.isPartOfNode ? ofNode : standalone)
