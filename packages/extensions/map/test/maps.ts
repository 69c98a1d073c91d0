import { Cluster } from '@hearsay/test-kit/simulation/cluster.ts'
import { type MapOptions, replicatedMap } from '../src/index.ts'

/** Members with one map, on virtual time. */
export async function mapsOf(count: number, options: MapOptions = {}) {
  const cluster = new Cluster()
  const first = await cluster.start('m0')
  const members = [first]
  for (let at = 1; at < count; at++) members.push(await cluster.start(`m${at}`, first))
  const maps = await cluster.finish(Promise.all(members.map(({ node }) => replicatedMap(node, 'map', options))))
  const run = <Result>(call: Promise<Result>) => cluster.finish(call)
  return { cluster, members, maps, map: maps[0]!, other: maps.at(-1)!, run }
}

export const keysUpTo = (count: number) => Array.from({ length: count }, (_, at) => `key-${at}`)
