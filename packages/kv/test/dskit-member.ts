/** A store among dskit servers. The ring type, the member list and the servers' states are stand-ins. */

import { asUnixMs, KvStore } from '../src/index.ts'
import { decodeFullState, encodeFullState, encodePair } from '../src/replica/codec.ts'
import type { QueuedBroadcast } from '../src/types/delegate.ts'
import { START, stateOf, stickyType } from './machine-peer.ts'
import { VirtualSystem } from './virtual-system.ts'

type Ring = ReturnType<typeof stateOf>

export const ring = {
  ...stickyType,
  codecId: 'ringDesc',
  originOf: (_: Ring, name: string) => (name === 'marked' ? ('hearsay' as const) : undefined),
  writtenAtOf: (state: Ring, name: string) => state.written.get(name)?.timestampMs,
  without(state: Ring, isOmitted: (name: string) => boolean): Ring {
    const kept = stickyType.names(state).filter((name) => !isOmitted(name))
    if (kept.length === state.written.size) return state
    return stateOf(Object.fromEntries(kept.map((name) => [name, state.written.get(name)!.timestampMs - START])))
  },
}

export function pairOf(key: string, name: string) {
  const value = ring.encode(stateOf({ [name]: 0 }))
  return { key, codecId: ring.codecId, value, deleted: false, updateTimeMs: asUnixMs(0) }
}

export const stateWith = (key: string, name: string) => encodeFullState([encodePair(pairOf(key, name))])

export class Member {
  readonly system = new VirtualSystem()
  readonly warnings: unknown[] = []
  readonly asked: string[] = []
  readonly gossiped: QueuedBroadcast[] = []
  readonly store = new KvStore({
    system: this.system,
    types: [ring],
    logger: { warn: (_, fields) => void this.warnings.push(fields?.code) },
  })
  readonly delegate = this.store.delegate()
  #servers: { name: string; isAlive: boolean }[] = []

  constructor() {
    this.delegate.attach({
      broadcast: (item) => this.gossiped.push(item),
      memberCount: () => this.#servers.length + 1,
      memberNames: () => this.#servers.map(({ name }) => name),
      incarnationOf: () => 1,
      exchangeWith: (name) => this.asked.push(name),
      dskitMembers: () => this.#servers,
    })
  }

  setServers(statuses: Record<string, string>): Promise<void> {
    this.#servers = Object.entries(statuses).map(([name, status]) => ({ name, isAlive: status === 'alive' }))
    this.delegate.peersChanged()
    return this.system.settle()
  }

  receive(member: string, state: Uint8Array): Promise<void> {
    this.delegate.mergeRemoteState(state, true, { from: member, member, channel: 'stream' })
    return this.system.settle()
  }

  /** The entries that are readable, and those in an outgoing state. */
  get entries() {
    const { pairs } = decodeFullState(this.delegate.localState(true, 'dskit'))
    const sent = pairs.flatMap(({ codecId, value }) => (codecId === ring.codecId ? ring.names(ring.decode(value)) : []))
    const read = this.store.keys().flatMap((key) => ring.names(this.store.get(key, ring)!))
    return { read: read.sort().join(), sent: sent.sort().join() }
  }
}
