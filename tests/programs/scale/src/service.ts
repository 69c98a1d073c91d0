/** The application whose cost is measured: a default node with a ring and a topic. */
import { pathToFileURL } from 'node:url'
import type { createNode, HearsayNode, NodeOptions } from '@hearsay/node'

export const RING = 'workers'
/** The members of a cold start begin evenly over this time. */
export const START_SPREAD_MS = 5000

export type StartReplica = (options: NodeOptions) => Promise<HearsayNode>

/** `bundle` is the path of a bundled `@hearsay/node`. */
export async function loadService(bundle: string, hasTopic = true): Promise<StartReplica> {
  const hearsay: { createNode: typeof createNode } = await import(pathToFileURL(bundle).href)
  return async (options) => {
    const node = await hearsay.createNode(options)
    await node.ring(RING).join()
    if (hasTopic) await node.topic('events').subscribe(() => {})
    return node
  }
}

/** Whether a node lists exactly `count` alive members, and as many active instances in its ring. */
export const isFormed = (node: HearsayNode, count: number): boolean =>
  node.members().filter(({ status }) => status === 'alive').length === count &&
  node
    .ring(RING)
    .instances()
    .filter(({ state }) => state === 'ACTIVE').length === count
