import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** One operation that both sides run, with a check that their results agree. */
export interface Item {
  /** The item's group, such as `encoding`. `groups` in main.mjs defines the order. */
  readonly group: string
  readonly name: string
  /** The aim for the ratio of our time to Go's, or `undefined` if there is none. */
  readonly target: number | undefined
  /** The ratio beyond which the run fails. Defaults to twice the aim. */
  readonly guard?: number | undefined
  /** The Go library to compare with. */
  readonly library: 'memberlist' | 'snappy' | 'dskit'
  /** The operation that the Go side runs. `subject` names its message or input. */
  readonly operation: string
  readonly subject: string
  /** Returns the inputs that are sent to the Go side beforehand. */
  inputs?(): Readonly<Record<string, Uint8Array>>
  /** The Go operation whose result is passed to {@link agrees}, if it differs from the timed one. */
  readonly golden?: { readonly operation: string; readonly subject: string }
  /** Whether our result matches Go's result, `golden`. */
  agrees(golden: Uint8Array): boolean
  /** Runs the operation once. Returns a number derived from the result, to prevent dead-code elimination. */
  work(): number
  /** Excludes the item from quick runs, because it is slow and a smaller item covers the same code. */
  readonly isLarge?: boolean
  /**
   * For operations that consume their input: `renew` prepares `count` inputs, untimed, before each batch of up to
   * `every` runs.
   */
  readonly renewal?: { readonly every: number; renew(count: number): void }
}

setFlagsFromString('--expose-gc')
const collectGarbage: (options: { readonly type: 'minor' }) => void = runInNewContext('gc')

/**
 * Promotes new objects to the old generation before timing. A full collection is avoided, because it discards the
 * hidden classes that have no live objects, and with them the optimized code.
 */
function settle(): void {
  for (let age = 0; age < 2; age++) collectGarbage({ type: 'minor' })
}

// Accumulates the results of the timed loops, to prevent dead-code elimination.
let sink = 0

/**
 * Runs an item `count` times. Returns CPU nanoseconds per run, over all threads, including garbage collection and
 * compilation.
 */
export function time(item: Item, count: number): number {
  const { renewal } = item
  let spent = 0
  for (let left = count; left > 0;) {
    const turn = renewal ? Math.min(left, renewal.every) : left
    if (renewal) {
      renewal.renew(turn)
      settle()
    }
    const started = process.cpuUsage()
    for (let index = 0; index < turn; index++) sink += item.work()
    const { user, system } = process.cpuUsage(started)
    spent += user + system
    left -= turn
  }
  return (spent * 1000) / count
}

/** Returns the accumulated results of the timed loops, which shows that they did work. */
export const made = (): number => sink
