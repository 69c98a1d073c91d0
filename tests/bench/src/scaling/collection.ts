/** The definition of a collection in the scaling table, and the fixtures that several of them share. */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { createNode, type HearsayNode, type NodeOptions } from '@hearsay/node'

/** One operation, which leaves the size of the collection unchanged. `turn` counts the calls. */
export type Operation = ((turn: number) => unknown) & { readonly isWhole?: boolean }

/** Operations by title. A title has the public calls, routes and commands that it measures in backquotes. */
export type Operations = Readonly<Record<string, Operation>>

/** Marks operations whose input or result is the whole collection, and which may therefore grow with it. */
export const whole = (operations: Operations): Operations =>
  Object.fromEntries(Object.entries(operations).map(([title, run]) => [title, Object.assign(run, { isWhole: true })]))

/** Something that a user can grow. */
export interface Collection {
  /** The items, as a plural noun. */
  readonly items: string
  /** The large size. The usual size is a tenth of it. */
  readonly size: number
  /** Runs the only operation once a second, and reports these figures, so that background work counts. */
  readonly paced?: readonly ('cpu' | 'disk' | 'turn')[]
  /** Builds the collection, and returns its operations by title. `directory` is an unused temporary path. */
  prepare(size: number, directory: string): Promise<Operations>
}

export type Collections = Readonly<Record<string, Collection>>

/** A timeout that no run reaches. */
export const HOUR_MS = 3_600_000
const ARRIVAL_TIMEOUT_MS = 120_000
const ITEMS_PER_TURN = 100
const EDITED_ITEMS = 50

export const startNode = (options: NodeOptions = {}): Promise<HearsayNode> =>
  createNode({ bindAddress: '127.0.0.1', bindPort: 0, logger: false, ...options })

/** Starts two nodes that have a connection to each other. */
export async function startPair(): Promise<[HearsayNode, HearsayNode]> {
  const one = await startNode()
  const two = await startNode({ join: [one.address] })
  return [one, two]
}

/** Calls `add` for each index below `size`, and yields often enough for the nodes to answer probes. */
export async function fill(size: number, add: (at: number) => unknown): Promise<void> {
  for (let from = 0; from < size; from += ITEMS_PER_TURN) {
    await Promise.all(Array.from({ length: Math.min(ITEMS_PER_TURN, size - from) }, (_, at) => add(from + at)))
    await nextTurn()
  }
}

/**
 * The index of the item to edit. Both sizes cycle through equally many items, spread over the collection, so that
 * changes are coalesced equally often.
 */
export const editedIndex = (turn: number, size: number): number =>
  Math.floor(((turn % EDITED_ITEMS) * size) / EDITED_ITEMS)

export async function until(holds: () => boolean): Promise<void> {
  for (const deadline = performance.now() + ARRIVAL_TIMEOUT_MS; !holds(); await sleep(10))
    if (performance.now() > deadline) throw new Error(`still false after ${ARRIVAL_TIMEOUT_MS} ms: ${holds}`)
}

/** Opens a stream, reads its first item and closes it. */
export async function firstOf(stream: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of stream) return
}

/** Eight hexadecimal digits that look random, and differ for each index. */
export const idOf = (at: number): string => (Math.imul(at + 1, 2_654_435_761) >>> 0).toString(16).padStart(8, '0')

/** Reads a stream in the background, which also keeps it from being garbage-collected. */
export function keepReading(stream: AsyncIterable<unknown>): void {
  void (async () => {
    for await (const _ of stream);
  })()
}
