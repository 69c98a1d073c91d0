/** A map on a single real node, for the tests of one file. */
import { createNode } from '@hearsay/node'
import { afterAll, beforeEach } from 'vitest'
import { type ReplicatedMap, replicatedMap } from '../../src/index.ts'

/** The map is empty when each test starts. */
export async function loneMap(): Promise<ReplicatedMap> {
  const node = await createNode({ bindAddress: '127.0.0.1', bindPort: 0 })
  afterAll(() => node.close())
  const map = await replicatedMap(node, 'adapted')
  beforeEach(() => map.clear())
  return map
}

/** Strings that are no valid keys of a map, and some that could be mistaken for them. */
export const ODD_KEYS = [
  'x'.repeat(1024),
  'x'.repeat(1025),
  `${'x'.repeat(1025)}y`,
  '\ud800',
  '\ud801',
  '\ufffd',
  'a\0b',
  'a\0c',
  '__proto__',
  '#sha256:',
]
