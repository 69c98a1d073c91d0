/** The requests of one call to one instance of a ring with `handover`. */

/** What has become of a request. `stopped` is tried again, and `failed` may have run. */
export type Outcome = 'sent' | 'stopped' | 'failed' | { readonly epoch: number }

/** One request to one instance. */
export interface Attempt {
  /** The ascending indexes of the items for which the outcome holds. A call without keys has the one item 0. */
  items: number[]
  /** The items that the request had, some of which may no longer be among `items`. */
  readonly sent: readonly number[]
  outcome: Outcome
  answer: unknown
  /** Whether the instance is losing one of the items in a move. */
  isOutgoing: boolean
}

/** What a call knows of one instance. */
export class Callee {
  // Invariant: no item is in two attempts.
  readonly id: string
  attempts: Attempt[] = []
  /** The request that the current pass is filling. */
  unsent: Attempt | undefined
  /** The member that runs the instance, as it was looked up in the pass `routedIn`. */
  member: string | undefined
  routedIn = 0
  /** A hedged read first asks the replicas with the lowest ranks. */
  rank: number | undefined
  hasAnswered = false
  answer: unknown

  constructor(id: string) {
    this.id = id
  }

  attemptOf(item: number): Attempt | undefined {
    for (const attempt of this.attempts) if (indexOfSorted(attempt.items, item) >= 0) return attempt
    return undefined
  }

  /** Records the unsent request as sent, and returns it. */
  begin(): Attempt {
    const attempt = this.unsent!
    this.unsent = undefined
    this.attempts = this.attempts.length === 0 ? [attempt] : [...this.attempts, attempt]
    return attempt
  }

  /** Forgets some attempts, so that their items are sent again. */
  forget(isForgotten: (attempt: Attempt) => boolean): void {
    this.attempts = this.attempts.filter((attempt) => !isForgotten(attempt))
  }
}

export function indexOfSorted(numbers: readonly number[], wanted: number): number {
  // In a small ring, every instance gets every item.
  if (wanted < numbers.length && numbers[wanted] === wanted) return wanted
  let low = 0
  for (let high = numbers.length; low < high;) {
    const middle = (low + high) >> 1
    if (numbers[middle]! < wanted) low = middle + 1
    else high = middle
  }
  return low < numbers.length && numbers[low] === wanted ? low : -1
}
