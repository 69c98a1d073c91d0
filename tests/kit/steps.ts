/**
 * Measures cost without a clock. V8's block coverage counts every call, branch and loop iteration, so a scan shows
 * however it is written. Only code that first runs after this import is counted, and the optimizer stays off: use it in
 * a `.heap` file, which has a worker of its own.
 */
import { type Profiler, Session } from 'node:inspector'
import { setFlagsFromString } from 'node:v8'

// Optimized code does not count calls, so the result would depend on when the compiler finishes.
setFlagsFromString('--no-turbofan')
setFlagsFromString('--no-maglev')

const session = new Session()
session.connect()
session.post('Profiler.enable')
session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true })

/** Returns the number of blocks that the packages have executed since the previous call. */
function takeBlocks(): number {
  let scripts: Profiler.ScriptCoverage[] = []
  // A session on the same thread responds synchronously.
  session.post('Profiler.takePreciseCoverage', (_, { result }) => {
    scripts = result
  })
  return scripts
    .filter(({ url }) => /\/packages\/(?:[^/]+\/){1,2}src\//.test(url))
    .flatMap(({ functions }) => functions.flatMap(({ ranges }) => ranges))
    .reduce((sum, { count }) => sum + count, 0)
}

type Method = (this: unknown[], ...args: unknown[]) => unknown
type BuiltIn = readonly [prototype: object, name: string, cost: (receiver: unknown[]) => number]

/** Built-in loops without a callback, which coverage cannot see. Iterators account for spreading and copying. */
const builtIns: readonly BuiltIn[] = [
  ...['indexOf', 'includes', 'slice', 'splice', 'shift', 'unshift', 'concat'].map(
    (name): BuiltIn => [Array.prototype, name, ({ length }) => length],
  ),
  ...[[], new Map(), new Set()].map((each): BuiltIn => [Object.getPrototypeOf(each.values()), 'next', () => 1]),
]

/** Returns the number of steps that the synchronous `work` takes. */
export function countSteps(work: () => void): number {
  takeBlocks()
  let elements = 0
  const restorers = builtIns.map(([prototype, name, cost]) => {
    const methods = prototype as Record<string, Method>
    const original = methods[name]!
    methods[name] = function (...args) {
      elements += cost(this)
      return original.apply(this, args)
    }
    return () => {
      methods[name] = original
    }
  })
  try {
    work()
  } finally {
    for (const restore of restorers) restore()
  }
  const blocks = takeBlocks()
  if (blocks === 0) throw new Error('no code of a package was counted')
  return blocks + elements
}
