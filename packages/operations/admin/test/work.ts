// Counts the work that the handler does, in total and in each turn of the event loop.
import { type AnyValueType, register } from '@hearsay/kv'
import { onTestFinished, vi } from 'vitest'
import type { FakeNode } from './fake-node.ts'

export const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

export const keyOf = (index: number): string => `key/${String(index).padStart(6, '0')}`

/** Writes `count` registers, in an order that differs from that of their names. */
export async function fill({ kv }: FakeNode, count: number): Promise<void> {
  for (let index = 0; index < count; index++)
    await kv.update(keyOf((index * 7919) % count), register, (value) => value.set(index))
}

export class Work {
  total = 0
  mostInOneTurn = 0
  mostAtOnce = 0
  #inTurn = 0

  add(amount = 1): void {
    if (this.#inTurn === 0) setImmediate(() => (this.#inTurn = 0))
    this.total += amount
    this.mostAtOnce = Math.max(this.mostAtOnce, amount)
    this.#inTurn += amount
    this.mostInOneTurn = Math.max(this.mostInOneTurn, this.#inTurn)
  }

  /** Resolves once several turns have passed without work. */
  async settled(): Promise<void> {
    for (let before = -1; before !== this.total;) {
      before = this.total
      for (let turn = 0; turn < 3; turn++) await nextTurn()
    }
  }
}

/** Counts the entries that a type converts to JSON. */
export function conversions({ kv }: FakeNode, { codecId }: AnyValueType): Work {
  const work = new Work()
  const type = kv.type(codecId)!
  const { toJson } = type
  const spy = vi.spyOn(type, 'toJson').mockImplementation((state) => {
    work.add(Math.max(1, type.names(state).length))
    return toJson(state)
  })
  onTestFinished(() => spy.mockRestore())
  return work
}

/** Counts the entries that a type parses from JSON. */
export function parses({ kv }: FakeNode, { codecId }: AnyValueType): Work {
  const work = new Work()
  const type = kv.type(codecId)!
  const { fromJson } = type
  const spy = vi.spyOn(type, 'fromJson').mockImplementation((json) => {
    const state = fromJson(json)
    work.add(type.names(state).length)
    return state
  })
  onTestFinished(() => spy.mockRestore())
  return work
}

/** Counts the keys that the store describes to the handler. */
export function reads({ kv }: FakeNode): Work {
  const work = new Work()
  const [entry, entries, scan] = [kv.entry.bind(kv), kv.entries.bind(kv), kv.scan.bind(kv)]
  function* counted<T>(items: Iterable<T>): Generator<T> {
    for (const item of items) {
      work.add()
      yield item
    }
  }
  kv.entry = (key) => [...counted([entry(key)])][0]
  const info = kv.info.bind(kv)
  kv.info = (key) => [...counted([info(key)])][0]
  kv.entries = () => [...counted(entries())]
  kv.scan = (...given) => counted(scan(...given))
  return work
}
