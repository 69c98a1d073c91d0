/** Starts a map on a node, and ends it with the node. */
import type { DatabaseSync } from 'node:sqlite'
import type { PlainData } from '@hearsay/encoding/plain-data'
import type { HearsayNode } from '@hearsay/node'
import type { ComposedMember } from '@hearsay/runtime'
import {
  asNode,
  detached,
  messageOf,
  type NodeInternals,
  nodeClock,
  type StandardSchema,
  type TimeLimit,
} from '@hearsay/runtime/internal'
import { loneSlotsOf } from '../calls/batches.ts'
import { Register } from '../calls/register.ts'
import { Turns } from '../calls/turns.ts'
import { MapError } from '../errors.ts'
import { LIST_PAGE_KEYS, MAX_SHARED_VALUE_BYTES, type Protocol, protocolOf } from '../protocol.ts'
import { Replica } from '../replica/replica.ts'
import { Sweeper } from '../replica/sweeper.ts'
import { openMemory } from '../storage/storage.ts'
import { Table } from '../storage/table.ts'
import type { MapSystem } from '../system.ts'
import { MemberMap, type ReplicatedMap } from './map.ts'
import { assertValidMap, invalidConfig, type MapOptions, maxBytesOf } from './options.ts'

type Node = HearsayNode & NodeInternals

const PARTS = {
  messaging: 'new Messaging(memberlist)',
  store: 'replicate(store, { memberlist })',
  rings: 'new MemberRings({ memberlist, store })',
}

/**
 * Joins the map with this name, and resolves when this member has its share of the keys. `node.leave()` hands them to
 * the other members, unless they are in a file. Rejects with {@link MapError} CONFIG_INVALID or STORAGE_FAILED, and like
 * `ring.join`.
 */
export function replicatedMap<Value, Input>(
  node: HearsayNode | ComposedMember,
  name: string,
  options: MapOptions<Value, Input> & { readonly schema: StandardSchema<Input, Value> },
): Promise<ReplicatedMap<Value, Input>>
export function replicatedMap<Value extends PlainData<Value> = unknown>(
  node: HearsayNode | ComposedMember,
  name: string,
  options?: MapOptions<Value>,
): Promise<ReplicatedMap<Value>>
export async function replicatedMap(
  member: HearsayNode | ComposedMember,
  name: string,
  options: MapOptions = {},
): Promise<ReplicatedMap> {
  const node = asNode<Node>(member, PARTS, 'replicatedMap', (message) => new MapError('CONFIG_INVALID', message))
  assertValidMap(node, name, options)
  // The background work serves every caller, and must not inherit the context of this one.
  return detached(() => start(node, name, options))
}

async function start(node: Node, name: string, options: MapOptions): Promise<ReplicatedMap> {
  const { schema, storage, mayFound, holdsData = true, signal } = options
  const system: MapSystem = node.sharedSystem ?? nodeClock
  const protocol = protocolOf(name)
  const ring = node.ring(protocol.ring)
  const register = new Register(ring, protocol, system, loneSlotsOf(node))
  const turns = new Turns(system)
  const parts = { name, ring, schema, register, turns, list: ring.rpc(protocol.list) }
  const finishWrites = (limit: TimeLimit): Promise<unknown> => limit.allows(turns.flush())
  if (!holdsData) {
    node.addClient?.({ leave: finishWrites, close: () => {} })
    return new MemberMap({ ...parts, replica: undefined })
  }

  const { maps } = node.activity!
  if (maps.has(name)) throw invalidConfig(`this node already has a map named ${name}. Share that one`)
  const table = openTable(node, name, options, system)
  const replica = new Replica(table, maxBytesOf(options), system)
  const sweeper = new Sweeper(ring, protocol, table, register, system)
  const map = new MemberMap({ ...parts, replica })
  const stops: (() => unknown)[] = [() => maps.delete(name), () => sweeper.stop(), () => table.close()]
  const close = (): void => {
    for (const stop of stops.splice(0)) stop()
  }
  maps.set(name, map)
  try {
    stops.unshift(...serve(node, protocol, replica, sweeper))
    await ring.join({ keepOnLeave: storage !== undefined, handover: replica.handover, mayFound, signal })
    // The file of a founder, to which nothing is copied, is no longer new.
    await replica.merge([0])
  } catch (error) {
    close()
    throw error
  }
  sweeper.start()
  node.addClient?.({
    leave(limit) {
      sweeper.stop()
      return finishWrites(limit)
    },
    close,
  })
  return map
}

/** Returns the functions that remove the handlers. */
function serve(node: Node, protocol: Protocol, replica: Replica, sweeper: Sweeper): (() => void)[] {
  return [
    node.rpc(protocol.read).handle((keys) => replica.read(keys, MAX_SHARED_VALUE_BYTES)),
    node.rpc(protocol.fetch).handle((keys) => replica.read(keys)),
    node.rpc(protocol.prepare).handle((intents) => replica.prepare(intents)),
    node.rpc(protocol.merge).handle((entries) => replica.merge(entries)),
    node.rpc(protocol.inspect).handle((entries) => replica.inspect(entries)),
    node.rpc(protocol.settle).handle((markers) => sweeper.settled(markers)),
    node.rpc(protocol.list).handle(({ after }) => replica.table.keys(after, LIST_PAGE_KEYS)),
  ]
}

function openTable(node: Node, name: string, { storage }: MapOptions, system: MapSystem): Table {
  let database: DatabaseSync | undefined
  try {
    database = storage ? storage.open(name, node.dataDir) : openMemory()
    return new Table(database, system)
  } catch (cause) {
    database?.close()
    if (cause instanceof MapError) throw cause
    throw new MapError(
      'STORAGE_FAILED',
      `the file of the map ${name} in ${node.dataDir} cannot be opened: ${messageOf(cause)}. Make it writable, or restore the directory. If other members have the data, remove the file, and this one copies it again`,
      { cause },
    )
  }
}
