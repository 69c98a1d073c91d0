/**
 * The state shared by all servers and emitters with the same node and key. It lives as long as the node, so that a
 * closed server can still send.
 */

import { processWide } from '@hearsay/runtime/internal'
import type { ClusterNode } from './cluster-node.ts'
import { Directory } from './directory.ts'
import { Questions } from './questions.ts'
import { randomId } from './random-id.ts'
import { Slots } from './slots.ts'

export interface Link {
  readonly node: ClusterNode
  readonly directory: Directory
  readonly questions: Questions
  readonly slots: Slots
}

const links = processWide('socket.io-adapter.links', () => new WeakMap<object, Map<string, Link>>())

export function linkOf(node: ClusterNode, key: string): Link {
  const ofNode = links.getOrInsertComputed(node, () => new Map<string, Link>())
  return ofNode.getOrInsertComputed(key, () => createLink(node, `socket.io/${key}`))
}

function createLink(node: ClusterNode, prefix: string): Link {
  const epoch = randomId()
  const directory = new Directory(node, prefix, epoch)
  return {
    node,
    directory,
    questions: new Questions(node, directory, `${prefix}/reply`, epoch),
    slots: new Slots(node, directory),
  }
}
