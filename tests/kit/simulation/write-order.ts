/** Makes calls right after writes, and reports each handler that reads an older value. */
import { defineKey, type HearsayNode } from '@hearsay/node'
import type { Simulation } from './simulation.ts'

export const CALLS = ['request', 'notify', 'send', 'broadcast', 'topic', 'response'] as const
export const WRITES = ['set', 'delete', 'publish'] as const
export type CallKind = (typeof CALLS)[number]
export type WriteKind = (typeof WRITES)[number]

interface Probe {
  readonly writer: string
  readonly write: WriteKind
  readonly call: CallKind
  readonly value: number
}

/** Each probe has its own key, so that no later write can hide a stale read. */
const keyOf = ({ value }: Probe) => defineKey<number>(`ordered/${value}`)

export class OrderProbes {
  /** Describes each read that missed the write before its call. */
  readonly stale: string[] = []
  readCount = 0
  readonly #simulation: Simulation
  #lastValue = 0

  constructor(simulation: Simulation) {
    this.#simulation = simulation
  }

  /** Adds the handlers and listeners to a member. */
  async serve(node: HearsayNode): Promise<void> {
    const read = (probe: unknown): void => this.#read(node, probe as Probe)
    node.handle('read', read)
    node.handle('write', (probe) => write(node, probe as Probe))
    node.on('message', ({ data }) => read(data))
    await this.#simulation.finish(node.topic('read').subscribe(read))
  }

  /** Writes on one member and calls another, or all others. Resolves when the call does. */
  async probe(from: HearsayNode, to: HearsayNode, kind: WriteKind, call: CallKind): Promise<void> {
    const probe = { writer: from.name, write: kind, call, value: ++this.#lastValue }
    if (kind === 'delete') {
      await from.kv.key(keyOf(probe)).set(probe.value)
      await from.kv.whenPropagated(keyOf(probe).name)
    }
    if (call === 'response') return to.request(from.name, 'write', probe).then(() => this.#read(to, probe))
    await write(from, probe)
    if (call === 'broadcast') await from.broadcast(probe)
    else if (call === 'topic') await from.topic('read').publish(probe)
    else if (call === 'send') await from.send(to.name, probe)
    else await from[call](to.name, 'read', probe)
  }

  #read(node: HearsayNode, probe: Probe): void {
    const key = keyOf(probe)
    const found = probe.write === 'publish' ? node.published(key.name).get(probe.writer) : node.kv.key(key).get()
    this.readCount++
    if (found !== (probe.write === 'delete' ? undefined : probe.value))
      this.stale.push(`${node.name} read ${found} after ${JSON.stringify(probe)}`)
  }
}

async function write(node: HearsayNode, probe: Probe): Promise<void> {
  const key = keyOf(probe)
  if (probe.write === 'publish') await node.publish(key.name, probe.value)
  else if (probe.write === 'delete') await node.kv.delete(key.name)
  else await node.kv.key(key).set(probe.value)
}
