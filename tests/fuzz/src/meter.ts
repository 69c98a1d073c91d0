/**
 * Counts work instead of timing it: allocated bytes, cursor steps and text decoder calls. The counts are deterministic,
 * regardless of the machine and its load.
 *
 * During a measurement, `Uint8Array` is replaced and prototype methods are wrapped. The measured code runs more slowly,
 * and no other code should run at the same time.
 */
import { ByteReader } from '@hearsay/encoding'

/** The counted cost of an operation. */
export interface Cost {
  /** Total size of the allocated arrays, excluding views. */
  readonly allocatedBytes: number
  /** Size of the largest allocated array. */
  readonly largestBytes: number
  /** Number of cursor reads, text decoder calls, and elements visited by array searches. */
  readonly steps: number
  /** Number of text decoder calls that threw. Each takes as long as decoding about 100 characters. */
  readonly textFailures: number
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] }
type AnyFunction = (this: unknown, ...args: unknown[]) => unknown

/** Calls `run`, and returns its result and its cost. Exceptions propagate. */
export function measure<T>(run: () => T): { readonly cost: Cost; readonly result: T } {
  const cost: Mutable<Cost> = { allocatedBytes: 0, largestBytes: 0, steps: 0, textFailures: 0 }
  const restore = [meterArrays(cost), meterCursors(cost), meterText(cost), meterSearches(cost)]
  try {
    const result = run()
    return { cost, result }
  } finally {
    for (const undo of restore) undo()
  }
}

function meterArrays(cost: Mutable<Cost>): () => void {
  const Original = globalThis.Uint8Array
  globalThis.Uint8Array = new Proxy(Original, {
    construct(target, args: unknown[]) {
      const [first] = args
      if (typeof first === 'number') {
        cost.allocatedBytes += first
        cost.largestBytes = Math.max(cost.largestBytes, first)
      }
      return Reflect.construct(target, args)
    },
  })
  return () => {
    globalThis.Uint8Array = Original
  }
}

function meterCursors(cost: Mutable<Cost>): () => void {
  const undo = (['peek', 'u8', 'u16', 'u32', 'u64', 'take', 'text', 'skip', 'accept'] as const).map((name) =>
    wrap(ByteReader.prototype, name, (original, self, args) => {
      cost.steps++
      return original.apply(self, args)
    }),
  )
  return () => {
    for (const one of undo) one()
  }
}

const meterText = (cost: Mutable<Cost>): (() => void) =>
  wrap(TextDecoder.prototype, 'decode', (original, self, args) => {
    cost.steps++
    try {
      return original.apply(self, args)
    } catch (error) {
      cost.textFailures++
      throw error
    }
  })

/** Counts each element that an array search visits as one step. */
function meterSearches(cost: Mutable<Cost>): () => void {
  const undo = [
    ...(['find', 'findIndex', 'filter', 'some', 'every'] as const).map((name) =>
      wrap(Array.prototype, name, (original, self, [callback, ...rest]) => {
        const counted: AnyFunction = function (...args) {
          cost.steps++
          return (callback as AnyFunction).apply(this, args)
        }
        return original.apply(self, [counted, ...rest])
      }),
    ),
    ...(['indexOf', 'includes'] as const).map((name) =>
      wrap(Array.prototype, name, (original, self, args) => {
        const found = original.apply(self, args)
        cost.steps += typeof found === 'number' && found >= 0 ? found + 1 : (self as unknown[]).length
        return found
      }),
    ),
  ]
  return () => {
    for (const one of undo) one()
  }
}

function wrap(
  target: object,
  name: string,
  around: (original: AnyFunction, self: unknown, args: unknown[]) => unknown,
): () => void {
  const methods = target as Record<string, AnyFunction>
  const original = methods[name]!
  methods[name] = function (...args) {
    return around(original, this, args)
  }
  return () => {
    methods[name] = original
  }
}
