/** One Interval run: counts false positives under recurring anomalies. */
import { lan } from '@hearsay/membership'
import type { Observer, SimNode } from '@hearsay/simulator'
import { paperTuning, SIZE } from '../hang-detection/run.ts'
import { Anomaly, choose, READING_MS } from '../profiles/anomaly.ts'
import { formed } from '../profiles/formed.ts'
import type { ProfileName } from '../profiles/profile.ts'
import { seedOf } from '../statistics/random.ts'

/** Parameters of one run. */
export interface IntervalRun {
  readonly profile: ProfileName
  /** Number of anomalous members. */
  readonly count: number
  readonly durationMs: number
  readonly pauseMs: number
  readonly repetition: number
  /** Time that an anomalous member needs to read one packet. Default: that of {@link Anomaly}. */
  readonly readingMs?: number
  /** Whether to use the default suspicion timeouts, which are shorter than the paper's. */
  readonly hasDefaults?: boolean
  readonly bytes?: boolean
}

/** Results of one run, counted from the first anomaly. */
export interface Accusations {
  /** Failures of healthy members, declared anywhere. */
  readonly falsePositives: number
  /** Failures of healthy members that were declared by healthy members. */
  readonly atHealthy: number
  /** Failures of anomalous members, declared anywhere. */
  readonly truePositives: number
  /** Number of packets, and their total size. */
  readonly packets: number
  readonly bytes: number
  readonly seconds: number
  readonly trace: string
}

const QUIET_MS = 15_000
/** Minimum duration of a run. The run ends with the first anomaly that ends after this time. */
const LENGTH_MS = 120_000

/** Runs anomalies until the first that ends after 120 s. */
export function interval(options: IntervalRun): Accusations {
  const { profile, count, durationMs, pauseMs, repetition, readingMs = READING_MS, bytes = false } = options
  const seed = seedOf('e2', count, durationMs, pauseMs, repetition)
  const cluster = formed({ seed, size: SIZE, profile, tuning: options.hasDefaults ? lan : paperTuning, bytes })
  const { world, network } = cluster
  const startMs = world.now + QUIET_MS
  const members = choose(cluster.nodes, count, world.random('e2'))
  const anomaly = new Anomaly(cluster, members, { startMs, durationMs, pauseMs, readingMs })
  const watch = new Watch(anomaly.members)
  cluster.run(startMs)
  cluster.observe(watch)
  const { sent, bytes: bytesBefore } = network.counts
  const periods = Math.ceil(Math.max(0, LENGTH_MS - durationMs) / (durationMs + pauseMs))
  cluster.run(startMs + periods * (durationMs + pauseMs) + durationMs)
  return {
    ...watch.counts,
    packets: network.counts.sent - sent,
    bytes: network.counts.bytes - bytesBefore,
    seconds: (world.now - startMs) / 1000,
    trace: cluster.trace.hash(),
  }
}

/** Counts failures. */
class Watch implements Observer {
  readonly counts = { falsePositives: 0, atHealthy: 0, truePositives: 0 }
  readonly #anomalous: ReadonlySet<SimNode>
  readonly #names: ReadonlySet<string>

  constructor(anomalous: ReadonlySet<SimNode>) {
    this.#anomalous = anomalous
    this.#names = new Set([...anomalous].map(({ name }) => name))
  }

  afterInput: NonNullable<Observer['afterInput']> = (node, _input, effects) => {
    for (const effect of effects) {
      if (effect.kind !== 'event' || effect.event.type !== 'fail') continue
      if (this.#names.has(effect.event.member.name)) {
        this.counts.truePositives++
        continue
      }
      this.counts.falsePositives++
      if (!this.#anomalous.has(node)) this.counts.atHealthy++
    }
  }
}
