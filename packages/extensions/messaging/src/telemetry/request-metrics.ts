/** Counts, errors and latency of requests by name, with a bounded number of names. */

/**
 * Request names that get metrics of their own, for sent and for handled requests each. Further names are counted under
 * `_OTHER`.
 * @limit
 */
export const MAX_MEASURED_REQUEST_NAMES = 100

/** The name under which requests without a handler, and names beyond the limit, are counted. */
export const OTHER_REQUESTS = '_OTHER'

const bucketsS: readonly number[] = Object.freeze([
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10, 30,
])
const bucketsMs = Float64Array.from(bucketsS, (bound) => 1000 * bound)

/** The finished requests of one name, with a histogram of their durations. */
export interface RequestMetrics {
  /** Finished requests, including those that failed. */
  readonly count: number
  readonly errors: number
  /** The total duration. */
  readonly sumSeconds: number
  /** The upper bounds of the buckets, in seconds. */
  readonly bucketsS: readonly number[]
  /** For each bound, the number of requests that took at most that long. */
  readonly buckets: readonly number[]
}

export class RequestHistogram {
  /** The count per bucket, not cumulative. The last bucket counts durations above every bound. */
  readonly #counts = new Float64Array(bucketsMs.length + 1)
  #errors = 0
  #sumMs = 0

  record(durationMs: number, hasFailed: boolean): void {
    let bucket = 0
    while (bucket < bucketsMs.length && durationMs > bucketsMs[bucket]!) bucket++
    this.#counts[bucket]!++
    this.#sumMs += durationMs
    if (hasFailed) this.#errors++
  }

  read(): RequestMetrics {
    let count = 0
    const buckets = Array.from(this.#counts, (each) => (count += each)).slice(0, -1)
    return { count, errors: this.#errors, sumSeconds: this.#sumMs / 1000, bucketsS, buckets }
  }
}

export class RequestsByName {
  readonly #named = new Map<string, RequestHistogram>()
  #other: RequestHistogram | undefined

  /**
   * Returns the histogram for a request name, or `undefined` for the empty name of system requests, which are not
   * measured.
   */
  of(name: string): RequestHistogram | undefined {
    return this.#named.get(name) ?? (name === '' ? undefined : this.#add(name))
  }

  read(): ReadonlyMap<string, RequestMetrics> {
    const all = new Map(Array.from(this.#named, ([name, histogram]) => [name, histogram.read()]))
    return this.#other ? all.set(OTHER_REQUESTS, this.#other.read()) : all
  }

  #add(name: string): RequestHistogram {
    // Names that differ only in lone surrogates are equal in UTF-8, and Prometheus rejects a repeated series.
    if (this.#named.size >= MAX_MEASURED_REQUEST_NAMES || name === OTHER_REQUESTS || /\p{Cs}/u.test(name)) {
      this.#other ??= new RequestHistogram()
      return this.#other
    }
    const histogram = new RequestHistogram()
    this.#named.set(name, histogram)
    return histogram
  }
}
