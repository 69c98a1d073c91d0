/** Records what the applications observe, outside the nodes. */
import type { World } from '@hearsay/simulator'
import { Journal } from '../harness/journal.ts'
import { type SafetyInvariant, WriteLedger } from '../harness/write-ledger.ts'
import { CostMeter } from './costs.ts'

type Invariant =
  | 'no-warning'
  | 'no-gap'
  | 'no-loss'
  | 'no-slow-call'
  | 'no-failed-call'
  | 'converges'
  | 'fails-over'
  | 'whole-ring'
  | SafetyInvariant

export class Ledger extends Journal<Invariant> {
  /** The database of the sharded state. */
  readonly rows = new Map<string, { ops: string[]; version: number }>()
  /** For each acknowledged sharded call, its key and the process that ran it. */
  readonly appends = new Map<string, { readonly key: string; readonly holder: string }>()
  /** For each key, the process that ran its latest call, unless an owner has crashed since. */
  readonly holders = new Map<string, string>()
  readonly writes: WriteLedger
  readonly meter = new CostMeter()
  /** The labels of the processes that have crashed, with the time. */
  readonly crashes = new Map<string, number>()

  constructor(world: World) {
    super(world)
    this.writes = new WriteLedger(world, this)
  }

  /** Whether a process crashed within `windowMs` after a time, and so may have been the only one with some data. */
  crashedSoonAfter(label: string, atMs: number, windowMs: number): boolean {
    return (this.crashes.get(label) ?? Infinity) <= atMs + windowMs
  }
}
