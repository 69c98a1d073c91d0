/** What a change of the members has moved, by comparing the keys that their processes report before and after it. */
import type { ReplicaState } from './protocol.ts'

/** One process of a member. A restart makes a new one, with the same name. */
export interface Holder {
  readonly name: string
  readonly replica: ReplicaState
  readonly condition?: string
}

/** The members that have lost a key, and those to which it has moved. */
export interface KeyMove {
  readonly from: readonly string[]
  readonly to: readonly string[]
}

export type Cause = 'added' | 'killed' | 'restarted' | 'stopped' | 'not stopped'

export class Movement {
  /** What was last done to each member. Changes that overlap count as one. */
  readonly causes: Map<string, Cause> = new Map()
  readonly #before: readonly (readonly [Holder, ReplicaState])[]

  constructor(holders: readonly Holder[]) {
    this.#before = holders.map((holder) => [holder, holder.replica])
  }

  of(key: string, holders: readonly Holder[]): KeyMove {
    const had = this.#before.flatMap(([holder, { keys }]) => (keys.includes(key) ? holder : []))
    const has = holders.filter(({ replica }) => replica.keys.includes(key))
    const namesOf = (some: readonly Holder[], except: readonly Holder[]): string[] =>
      some.filter((holder) => !except.includes(holder)).map(({ name }) => name)
    // A key without a surviving copy appears on other members through new writes, which is no move.
    const hasSource = had.some(({ condition }) => condition !== 'killed')
    return { from: namesOf(had, has), to: hasSource ? namesOf(has, had) : [] }
  }
}
