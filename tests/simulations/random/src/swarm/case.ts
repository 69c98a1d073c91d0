/** Generates a swarm case from a seed. A case is plain data, so that it can be printed, stored, shrunk and replayed. */
import { lan, local, type Tuning, wan } from '@hearsay/membership'
import { type FaultKind, type FaultPlan, randomPlan, World } from '@hearsay/simulator'
import { fairKinds, healedAt } from '@hearsay/simulator/src/faults/plan.ts'
import { detectionBoundMs, reunionBoundMs } from '@hearsay/simulator/src/laws/checker.ts'

/** The policies that members can follow: hearsay's, memberlist's, or a mix of both. */
export const profiles = ['improved', 'faithful', 'mixed'] as const
/** See {@link profiles}. */
export type Profile = (typeof profiles)[number]

/** The kind of faults in a run. */
export type Shape =
  /** Any fault at any time. */
  | 'storm'
  /** Members join, leave, crash and send messages on a healthy network. */
  | 'fair'
  /** No fault that could justify a suspicion. */
  | 'calm'
  /** The link between two members is broken. */
  | 'one-link'
  /** One member receives nothing. */
  | 'deaf'
  /** False accusations on a lossless network. */
  | 'slander'

/** Everything that a run depends on. */
export interface Case {
  readonly seed: number
  readonly shape: Shape
  readonly profile: Profile
  readonly nodes: number
  /** Whether the cluster starts fully joined. Otherwise members join in sequence. */
  readonly formed: boolean
  readonly tuning: TuningChoice
  readonly plan: FaultPlan
}

/** A tuning, expressed as a preset with overrides. */
export interface TuningChoice {
  readonly preset: 'lan' | 'local' | 'wan'
  readonly indirectChecks: number
  readonly streamFallback: boolean
  readonly reclaimMs: number
  readonly rejoinMs: number
}

/** Options for generating cases. */
export interface CaseOptions {
  readonly profile: Profile
  /** Maximum number of members. */
  readonly maxNodes: number
}

/** Time by which all members have joined, if they join in sequence. */
const GROWN_MS = 5000
/** Extra time at the end of a run, for the final measurements. */
const LAST_MS = 35_000

const presets = { lan, local, wan }

/** Generates the case for a seed. */
export function drawCase(seed: number, { profile, maxNodes }: CaseOptions): Case {
  const random = new World({ seed }).random('case')
  const one = <T>(choices: readonly T[]): T => choices[Math.floor(random() * choices.length)]!
  const shape = drawShape(random())
  const nodes = Math.min(maxNodes, drawSize(random, shape))
  const preset = one(['lan', 'lan', 'lan', 'lan', 'local', 'local', 'local', 'wan'] as const)
  const tuning: TuningChoice = {
    preset,
    indirectChecks: one([3, 3, 3, 1, shape === 'storm' ? 0 : 2]),
    streamFallback: random() < 0.8,
    reclaimMs: random() < 0.25 ? 10_000 : 0,
    rejoinMs: profile === 'faithful' ? 0 : one([10_000, 30_000]),
  }
  const untilMs = GROWN_MS + one([20_000, 60_000, 120_000, 200_000])
  const plan = drawPlan(random, shape, nodes, untilMs, tuningOf(tuning))
  return { seed, shape, profile, nodes, formed: random() < 0.6, tuning, plan }
}

/** Expands a choice into a full tuning. */
export function tuningOf({ preset, indirectChecks, streamFallback, reclaimMs, rejoinMs }: TuningChoice): Tuning {
  const base = presets[preset]
  return {
    ...base,
    probe: { ...base.probe, indirectChecks, streamFallback },
    rejoin: { ...base.rejoin, intervalMs: rejoinMs },
    deadNodeReclaimMs: reclaimMs,
  }
}

/** Returns the earliest end of a run, by which every deadline that follows the last fault has passed. */
export function endOfCase({ plan, nodes, tuning: choice }: Case): number {
  const tuning = tuningOf(choice)
  const most = nodes + plan.filter(({ kind }) => kind === 'newcomer').length
  const boundMs = Math.max(reunionBoundMs(tuning, most), detectionBoundMs(tuning, most))
  return Math.max(healedAt(plan), GROWN_MS) + boundMs + LAST_MS
}

function drawShape(chance: number): Shape {
  if (chance < 0.55) return 'storm'
  if (chance < 0.75) return 'fair'
  if (chance < 0.8) return 'calm'
  if (chance < 0.87) return 'one-link'
  return chance < 0.93 ? 'deaf' : 'slander'
}

/** Picks a cluster size. Most are small, because faults interact most often in small clusters. */
function drawSize(random: () => number, shape: Shape): number {
  const between = (least: number, most: number): number => least + Math.floor(random() * (most - least + 1))
  const chance = random()
  const least = shape === 'one-link' || shape === 'deaf' ? 4 : 2
  if (chance < 0.75) return between(least, 10)
  return chance < 0.97 ? between(11, 40) : between(41, 100)
}

function drawPlan(random: () => number, shape: Shape, nodes: number, untilMs: number, tuning: Tuning): FaultPlan {
  const options = { nodes, fromMs: GROWN_MS, untilMs }
  const some = (kinds: readonly FaultKind[]): FaultKind[] => kinds.filter(() => random() < 0.5)
  const node = (): number => Math.floor(random() * nodes)
  switch (shape) {
    case 'storm':
      return randomPlan(random, options)
    case 'fair':
      return randomPlan(random, { ...options, kinds: some(fairKinds) })
    case 'calm':
      return randomPlan(random, {
        ...options,
        kinds: some(['meta', 'broadcast', 'newcomer', 'ping', 'send', 'duplicate']),
      })
    case 'slander':
      return randomPlan(random, { ...options, kinds: ['slander', ...some(['meta', 'ping', 'send'])] })
    case 'one-link': {
      const a = node()
      const b = (a + 1 + Math.floor(random() * (nodes - 1))) % nodes
      const spell = { atMs: GROWN_MS, forMs: untilMs - GROWN_MS }
      return [
        { kind: 'cut', from: [a], to: [b], ...spell },
        { kind: 'cut', from: [b], to: [a], ...spell },
        ...randomPlan(random, { ...options, kinds: some(['meta', 'broadcast']) }),
      ]
    }
    case 'deaf': {
      const forMs = Math.ceil(detectionBoundMs(tuning, nodes) / 2)
      return [{ kind: 'cut', from: 'all', to: [node()], atMs: GROWN_MS, forMs }]
    }
  }
}
