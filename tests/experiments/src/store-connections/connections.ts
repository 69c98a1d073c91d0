/**
 * Connects the stores of a simulated cluster as a node does: with `Messaging` and `storePeers`, here over simulated
 * streams.
 */
import type { KvDelegate, KvPeers } from '@hearsay/kv'
import { lan, type MemberEvent } from '@hearsay/membership'
import { type MemberConnection, Messaging, type MessagingHost } from '@hearsay/messaging'
import { storePeers } from '@hearsay/messaging/internal'
import type { Cluster, SimNode, SimProcess } from '@hearsay/simulator'
import { Keyring } from '@hearsay/wire'
import { SimStream, type StreamOptions } from './streams.ts'

/** The part of a store's delegate that connections call. */
export type ConnectedStore = Required<Pick<KvDelegate, 'onPeerMessage' | 'peersChanged'>>

export interface StoreConnectionsOptions extends Omit<StreamOptions, 'onRead'> {
  /** Whether members relay connections around a broken link. */
  readonly hasRelays: boolean
}

/** A process with connections. */
interface Endpoint {
  readonly process: SimProcess
  readonly listeners: ((event: MemberEvent) => void)[]
  acceptor?: Parameters<MessagingHost['acceptConnections']>[0]
  messaging?: Messaging
  /** Whether the node has started. Before that, it has no state machine from which to list members. */
  isStarted?: boolean
}

const encryption = { keyring: new Keyring() }
const logger = { debug() {}, info() {}, warn() {}, error() {} }

export class StoreConnections {
  readonly #cluster: Cluster
  readonly #hasRelays: boolean
  readonly #streams: StreamOptions
  readonly #endpoints = new Map<SimNode, Endpoint>()
  /** Whether messaging may have settled a promise since {@link advance} last waited. */
  #hasRun = false

  constructor({ cluster, faultOf, hasRelays }: StoreConnectionsOptions) {
    this.#hasRelays = hasRelays
    this.#cluster = cluster
    this.#streams = { cluster, faultOf, onRead: this.#ran }
    cluster.observe({
      lifecycle: (node) => {
        const endpoint = this.#endpointOf(node)
        if (endpoint) endpoint.isStarted = true
      },
      afterInput: (node, _input, effects) => {
        for (const effect of effects) if (effect.kind === 'event') this.#emit(node, effect.event)
      },
    })
  }

  /** The highest number of members to which one member is connected. */
  get mostOpen(): number {
    return Math.max(0, ...Array.from(this.#endpoints.values(), ({ messaging }) => messaging!.connected().length))
  }

  /**
   * Starts messaging in a process, and returns the peers for its store. Other processes refuse connections, as Go
   * members do.
   */
  open(process: SimProcess, store: ConnectedStore): KvPeers {
    const { node } = process
    const endpoint: Endpoint = { process, listeners: [] }
    this.#endpoints.set(node, endpoint)
    const membership = {
      get address() {
        return node.endpoint
      },
      member: (name: string) => node.machine.member(name),
      members: () => (endpoint.isStarted ? node.machine.members() : []),
    }
    const host: MessagingHost = {
      ...(this.#hasRelays && { member: membership.member, members: membership.members }),
      name: node.name,
      label: '',
      encryption,
      connect: (member, hello) => this.#dial(process, member, hello),
      acceptConnections: (acceptor) => {
        endpoint.acceptor = acceptor
      },
      on: (_type, listener) => endpoint.listeners.push(listener),
    }
    const system = this.#watched(process.system)
    const onFault = (error: unknown): never => {
      throw error
    }
    const messaging = new Messaging(host, { system, onStore: store.onPeerMessage, onFault })
    endpoint.messaging = messaging
    endpoint.listeners.push(({ type }) => {
      if (type === 'join' || type === 'fail' || type === 'leave') store.peersChanged()
    })
    return storePeers(membership, messaging, { logger, system })
  }

  /**
   * Advances virtual time. Unlike `World.advance`, it waits only for the promises of messaging, which is much faster.
   */
  async advance(durationMs: number): Promise<void> {
    const { world } = this.#cluster
    const end = world.now + durationMs
    await world.advance(0)
    while (world.runUntil(() => this.#hasRun, end)) {
      this.#hasRun = false
      await Promise.resolve()
    }
  }

  readonly #ran = (): void => {
    this.#hasRun = true
  }

  #watched({ now, arm, afterIo }: SimProcess['system']): Pick<SimProcess['system'], 'now' | 'arm' | 'afterIo'> {
    const watch = (run: () => void) => (): void => {
      run()
      this.#ran()
    }
    return { now, arm: (delayMs, run) => arm(delayMs, watch(run)), afterIo: (run) => afterIo(watch(run)) }
  }

  #endpointOf(node: SimNode): Endpoint | undefined {
    const endpoint = this.#endpoints.get(node)
    return endpoint?.process.life === node.life ? endpoint : undefined
  }

  #emit(node: SimNode, event: MemberEvent): void {
    const endpoint = this.#endpointOf(node)
    endpoint?.process.system.afterIo(() => {
      for (const listener of endpoint.listeners) listener(event)
      this.#ran()
    })
  }

  /** Stands in for `Memberlist.connect`: one round trip for TCP's handshake, and one for the hellos. */
  #dial(from: SimProcess, member: string, ownHello: Uint8Array): Promise<MemberConnection | undefined> {
    const { network, world } = this.#cluster
    const { status, address = '' } = from.node.machine.member(member) ?? {}
    return new Promise((resolve, reject) => {
      const fail = (code: string): void => {
        reject(Object.assign(new Error(`cannot connect to ${member}`), { code }))
        this.#ran()
      }
      if (status !== 'alive' && status !== 'suspect') return fail('UNKNOWN_MEMBER')
      const node = network.port(address).life?.node
      if (node?.name !== member)
        return void from.system.arm(2 * network.streamDelayMs(from.node, undefined), () => fail('CONNECT_FAILED'))
      const endpoint = this.#endpointOf(node)
      const to = endpoint?.process ?? { node, life: node.life, system: world.system(member) }
      const [near, far] = SimStream.between(this.#streams, from, to)
      const disarm = from.system.arm(lan.streamTimeoutMs, () => near.destroy())
      near.onEarlyClose = () => fail('CONNECT_FAILED')
      const accept = (): void => {
        const hello = endpoint?.acceptor?.answer(from.node.name, ownHello)
        far.send(() => {
          disarm()
          resolve(hello && { member, address, hello, ownHello, stream: near })
        })
        if (hello === undefined) return
        const dialler = { member: from.node.name, address: from.node.endpoint }
        endpoint?.acceptor?.opened({ ...dialler, hello: ownHello, ownHello: hello, stream: far })
      }
      near.send(() => far.send(() => near.send(accept)))
    })
  }
}
