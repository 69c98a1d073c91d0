/** A ring with `handover` on real nodes in this process, whose moves a test can pause. */
import { createNode, defineRing, type HearsayNode, type NodeOptions } from '@hearsay/node'

interface Item {
  readonly key: string
  readonly value: string
}

export const definition = defineRing('store', { replicationFactor: 3 })
/** Timings that detect a crash within seconds, and tolerate a busy machine. */
const tuning = { probe: { intervalMs: 400, timeoutMs: 200 }, gossip: { intervalMs: 100 } }
/** Enough items for several batches of a move. */
export const ITEM_COUNT = 3000

export class HandoverRing {
  readonly nodes = new Map<string, HearsayNode>()
  /** The items of each instance, by key. */
  readonly data = new Map<string, Map<string, Item>>()
  readonly #options: NodeOptions
  #paused: Promise<void> | undefined

  constructor(options: NodeOptions) {
    this.#options = options
  }

  /** Starts a member that does not know the ring's definition. */
  async start(name: string): Promise<HearsayNode> {
    const join = [...this.nodes.values()].slice(0, 1).map(({ address }) => address)
    const node = await createNode({ name, join, tuning, logger: false, ...this.#options })
    this.nodes.set(name, node)
    return node
  }

  /** Starts an instance, and resolves when it has its data. The first one creates all items. */
  async join(name: string): Promise<void> {
    const keys = Array.from({ length: this.data.size === 0 ? ITEM_COUNT : 0 }, (_, index) => `key-${index * 7919}`)
    const data = new Map(keys.map((key) => [key, { key, value: 'x'.repeat(1000) }]))
    this.data.set(name, data)
    const node = await this.start(name)
    await node.ring(definition).join({
      keepOnLeave: false,
      handover: {
        read: (ranges) => [...data.values()].filter(({ key }) => ranges.includes(key)),
        write: async (items: Item[]) => {
          if (data.size > 0) await this.#paused
          for (const item of items) data.set(item.key, item)
        },
        drop(ranges) {
          for (const key of data.keys()) if (ranges.includes(key)) data.delete(key)
        },
      },
    })
  }

  /** Pauses each move after its first batch. Returns a function that resumes them. */
  pause(): () => void {
    let resume = (): void => {}
    this.#paused = new Promise((resolve) => {
      resume = resolve
    })
    return resume
  }

  /** Stops members without a leave. */
  async crash(...names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => this.nodes.get(name)!.close()))
    for (const name of names) this.nodes.delete(name)
  }

  close(): Promise<void> {
    return this.crash(...this.nodes.keys())
  }
}
