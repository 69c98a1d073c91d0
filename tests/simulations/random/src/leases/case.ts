/**
 * Generates a case of the lease simulation from a seed. A case is plain data, so that it can be printed, shrunk and
 * replayed.
 */
import { among, atLeast, type Field, type Form, flag, listOf, maybe, misfit, whole } from '../command-line/form.ts'
import { randomFrom, seedOf } from '../statistics/random.ts'

/** A fault. Times in milliseconds, members by number. */
export type Step = { readonly atMs: number; readonly forMs: number } & (
  | {
      /** `stall`: the process is paused. `crash`: the process exits, and a new one starts afterwards. */
      readonly kind: 'stall' | 'crash'
      readonly member: number
    }
  /** Drops a member's messages to or from the store. */
  | { readonly kind: 'cut'; readonly member: number; readonly way: 'requests' | 'answers' | 'news' | 'all' }
  /** Delays messages between a member and the store by up to `delayMs`, which reorders them. */
  | { readonly kind: 'lag'; readonly member: number; readonly delayMs: number }
  /** Each request of a member arrives twice, the second time up to `delayMs` later. */
  | { readonly kind: 'repeat'; readonly member: number; readonly delayMs: number }
  /** The store does not respond, refuses connections, or reports that it cannot hold leases. */
  | { readonly kind: 'away'; readonly how: 'silent' | 'refuses' | 'unusable' }
)

/** One process that repeatedly contends for the lease. */
export interface MemberCase {
  /** The process's clock rate relative to true time, from 0.9 to 1.1. */
  readonly rate: number
  /** Whether the process is the preferred holder. Omitted if the case has no preference. */
  readonly isPreferred?: boolean | undefined
  /** Approximate duration of the work done under the lease. */
  readonly workMs: number
  /** Whether the work ignores the abort signal. */
  readonly isDeaf: boolean
  /** Timeout for acquiring the lease, or 0 for none. */
  readonly patienceMs: number
}

export interface LeaseCase {
  readonly seed: number
  readonly durationMs: number
  /** One-way latency between a member and the store. */
  readonly latencyMs: number
  readonly members: readonly MemberCase[]
  readonly store: {
    readonly rate: number
    /** Whether the store sends change notifications. */
    readonly tells: boolean
    /** Whether the store forgets the holder of an expired lease. */
    readonly forgets: boolean
    /** Whether a holder that acquires the lease again gets a higher fencing token. */
    readonly renumbers: boolean
  }
  /** Time at which all faults end. */
  readonly troubleMs: number
  readonly steps: readonly Step[]
}

/** Bounds of the clock rate: clocks drift by at most 10 %. */
export const SLOWEST = 0.9
const FASTEST = 1.1

/** Generates the case for a seed. */
export function drawLeaseCase(seed: number, maxMembers: number): LeaseCase {
  const random = randomFrom(seedOf('lease', seed))
  const one = <T>(choices: readonly T[]): T => choices[Math.floor(random() * choices.length)]!
  const upTo = (most: number): number => Math.ceil(random() * most)
  const rate = (): number => one([SLOWEST, FASTEST, 1, SLOWEST + random() * (FASTEST - SLOWEST)])
  const durationMs = one([1000, 10_000, 10_000, 60_000])
  const count = 1 + upTo(maxMembers - 1)
  const hasPreference = random() < 0.3
  const members = Array.from(
    { length: count },
    (): MemberCase => ({
      rate: rate(),
      isPreferred: hasPreference ? random() < 1 / count : undefined,
      workMs: upTo(one([durationMs / 10, durationMs, 6 * durationMs])),
      isDeaf: random() < 0.2,
      patienceMs: random() < 0.2 ? upTo(durationMs) : 0,
    }),
  )
  const troubleMs = upTo(4 * durationMs)
  // Some bugs appear only when one process suffers several faults in a row.
  const victim = random() < 0.5 ? Math.floor(random() * count) : undefined
  const [fromMs, spanMs] = victim === undefined ? [0, troubleMs] : [random() * troubleMs, durationMs]
  const steps = Array.from({ length: random() < 0.1 ? 0 : upTo(8) }, (): Step => {
    const span = { atMs: fromMs + upTo(spanMs), forMs: upTo(one([durationMs / 10, durationMs, 3 * durationMs])) }
    const member = victim ?? Math.floor(random() * count)
    const delayMs = upTo(one([100, durationMs / 4, 2 * durationMs]))
    const kind = one(['stall', 'stall', 'crash', 'cut', 'cut', 'lag', 'lag', 'repeat', 'away'] as const)
    if (kind === 'cut') return { ...span, kind, member, way: one(['requests', 'answers', 'news', 'all']) }
    if (kind === 'lag' || kind === 'repeat') return { ...span, kind, member, delayMs }
    if (kind === 'away') return { ...span, kind, how: one(['silent', 'refuses', 'refuses', 'unusable']) }
    return { ...span, kind, member }
  })
  return {
    seed,
    durationMs,
    // Slow networks expose races while a request is in flight.
    latencyMs: one([0.2, 2, 20, durationMs / 12]),
    members,
    store: { rate: rate(), tells: random() < 0.8, forgets: random() < 0.5, renumbers: random() < 0.3 },
    troubleMs,
    steps,
  }
}

const fits =
  (form: Readonly<Record<string, Field>>): Field =>
  (value) =>
    misfit(value, form) === undefined
const member = whole()
const delayMs = atLeast(0)
const stepForms: Readonly<Record<Step['kind'], Readonly<Record<string, Field>>>> = {
  stall: { member },
  crash: { member },
  cut: { member, way: among('requests', 'answers', 'news', 'all') },
  lag: { member, delayMs },
  repeat: { member, delayMs },
  away: { how: among('silent', 'refuses', 'unusable') },
}

/** Schema of a case. */
export const leaseCaseForm: Form<LeaseCase> = {
  seed: whole(),
  durationMs: atLeast(1000),
  latencyMs: atLeast(0),
  members: listOf(
    fits({ rate: atLeast(0.1), isPreferred: maybe(flag), workMs: atLeast(0), isDeaf: flag, patienceMs: atLeast(0) }),
  ),
  store: fits({ rate: atLeast(0.1), tells: flag, forgets: flag, renumbers: flag }),
  troubleMs: atLeast(0),
  steps: listOf((step) => {
    const kind = (step as Partial<Step> | null)?.kind
    return (
      kind !== undefined &&
      Object.hasOwn(stepForms, kind) &&
      fits({ atMs: atLeast(0), forMs: atLeast(0), ...stepForms[kind] })(step)
    )
  }),
}
