import type { ComposedMember } from '@hearsay/runtime'
import type { ClusterAdapter } from 'socket.io-adapter'
import { HearsayAdapter } from './adapter.ts'
import { type ClusterNode, clusterNodeOf } from './cluster-node.ts'
import { ClusterServer } from './cluster-server.ts'
import { linkOf } from './link.ts'
import { type AdapterOptions, assertAdapterArguments, DEFAULT_KEY } from './options.ts'
import type { SocketIoNamespace } from './socket-io-types.ts'

/** A namespace of any version of Socket.IO. */
export interface Namespace {
  readonly name: string
  readonly server: object
}

/**
 * Creates the value for a Socket.IO server's `adapter` option. All servers in the cluster with the same `key` then act
 * as one. For a composed member, pass its `Memberlist`.
 */
export function createAdapter(
  member: ClusterNode | ComposedMember,
  options: AdapterOptions = {},
): (namespace: Namespace) => ClusterAdapter {
  const node = clusterNodeOf(member, 'createAdapter')
  assertAdapterArguments(node, options)
  const servers = new WeakMap<object, ClusterServer>()
  // Not an arrow function, because Socket.IO calls it with `new`.
  return function adapter(given) {
    const namespace = given as SocketIoNamespace
    let server = servers.get(namespace.server)
    // `io.of(name)` after `io.close()` must not reopen the server. Only `io.adapter(…)` creates the adapter of `/`
    // again.
    if (!server || (server.isClosed && namespace.name === '/')) {
      server = new ClusterServer(namespace.server, linkOf(node, options.key ?? DEFAULT_KEY), options)
      servers.set(namespace.server, server)
    }
    return new HearsayAdapter(namespace, server)
  }
}
