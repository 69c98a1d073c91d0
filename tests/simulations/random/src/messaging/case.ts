/**
 * Generates a case of the messaging simulation from a seed. A case is plain data, so that it can be printed, shrunk and
 * replayed.
 */
import { World } from '@hearsay/simulator'
import { among, atLeast, type Field, type Form, flag, listOf, misfit, whole } from '../command-line/form.ts'

/** A scheduled action or fault. Members are identified by index, and times are in milliseconds. */
export type Step = { readonly atMs: number } & (
  | {
      readonly kind: 'send'
      readonly from: number
      readonly to: number
      readonly count: number
      readonly sizeBytes: number
      /** Whether some of the messages are sent as notifications or store frames. */
      readonly mixed: boolean
      /** Whether the receiver replies to each message from inside its listener. */
      readonly replies: boolean
    }
  | {
      readonly kind: 'request'
      readonly from: number
      readonly to: number
      readonly count: number
      readonly sizeBytes: number
      readonly name: RequestName
      readonly timeoutMs: number
      /** Delay after which the requests are aborted, or 0 for never. */
      readonly abortMs: number
    }
  | { readonly kind: 'broadcast'; readonly node: number; readonly count: number; readonly sizeBytes: number }
  /** A member's application stops consuming messages. */
  | { readonly kind: 'busy'; readonly node: number; readonly forMs: number }
  /** The open connections of a pair silently drop all traffic. New connections work. */
  | { readonly kind: 'drop'; readonly from: number; readonly to: number }
  /**
   * A process crashes and restarts under the same name. With `silent`, its host vanishes too, so peers get no reset.
   */
  | { readonly kind: 'crash'; readonly node: number; readonly downMs: number; readonly silent: boolean }
  /** All traffic between a pair is blocked in both directions. */
  | { readonly kind: 'cut'; readonly from: number; readonly to: number; readonly forMs: number }
  /** All connections of a pair break. */
  | { readonly kind: 'break'; readonly from: number; readonly to: number }
  /** One member stops reading from another. */
  | { readonly kind: 'slow'; readonly from: number; readonly to: number; readonly forMs: number }
  /** A process is paused. */
  | { readonly kind: 'stall'; readonly node: number; readonly forMs: number }
  /** A live member is temporarily declared dead. */
  | { readonly kind: 'doubt'; readonly from: number; readonly to: number; readonly forMs: number }
)

export const requestNames = ['echo', 'work', 'fail', 'never', 'missing'] as const
export type RequestName = (typeof requestNames)[number]

export interface MessagingCase {
  readonly seed: number
  readonly nodes: number
  /** Members that speak only memberlist's protocol. */
  readonly others: readonly number[]
  readonly latencyMs: number
  readonly pieceBytes: number
  readonly encrypts: boolean
  readonly steps: readonly Step[]
}

/** A connection without traffic is closed after a minute. */
const IDLE_MS = 60_000
/** Additional time after which an idle connection closes even if the peer has not agreed. */
const CLOSING_MS = 30_000
const small = { count: 2, sizeBytes: 100 }
const plain = { kind: 'send', mixed: false, replies: false } as const
const endless = { kind: 'request', name: 'never', timeoutMs: 30_000, abortMs: 0 } as const
const faultKinds = ['crash', 'cut', 'break', 'slow', 'stall', 'doubt', 'busy', 'drop'] as const

const forth = { from: 0, to: 1 }
const greeting: Step = { atMs: 0, ...forth, ...small, ...plain }
const interrupted = (kind: 'break' | 'drop', atMs: number): Pick<MessagingCase, 'steps'> => ({
  steps: [greeting, { ...greeting, atMs }, { atMs: atMs + 1, kind, ...forth }],
})

/** With several faults most outcomes are excused, so a few of every twenty seeds have exactly one fault. */
const SINGLE_FAULT_SEEDS = 20
const singleFaults: Readonly<Record<number, (atMs: number) => Pick<MessagingCase, 'steps'> & Partial<MessagingCase>>> =
  {
    5: (atMs) => interrupted('drop', atMs),
    7: (atMs) => interrupted('break', atMs),
    9: (atMs) => ({
      steps: [
        { atMs, kind: 'busy', node: 1, forMs: 15_000 },
        { ...greeting, atMs, count: 500, sizeBytes: 20_000 },
      ],
    }),
    10: (atMs) => ({ steps: [{ atMs, ...forth, ...small, ...endless, name: 'echo', count: 1500 }] }),
    14: (atMs) => ({
      steps: [
        { atMs, ...forth, ...small, ...endless },
        { atMs: atMs + 1000, kind: 'doubt', ...forth, forMs: 5000 },
      ],
    }),
  }

/** Generates the case for a seed. */
export function drawMessagingCase(seed: number, maxNodes: number): MessagingCase {
  const random = new World({ seed }).random('messaging case')
  const one = <T>(choices: readonly T[]): T => choices[Math.floor(random() * choices.length)]!
  const between = (least: number, most: number): number => least + Math.floor(random() * (most - least + 1))
  const single = singleFaults[seed % SINGLE_FAULT_SEEDS]
  if (single) {
    const network = { latencyMs: one([5, 100]), pieceBytes: 65_536, encrypts: random() < 0.2 }
    return { seed, nodes: 2, others: [], ...network, ...single(between(2000, 50_000)) }
  }
  const nodes = between(2, Math.max(2, maxNodes))
  const steps: Step[] = []
  const pair = (): { from: number; to: number } => {
    const from = between(0, nodes - 1)
    return { from, to: (from + between(1, nodes - 1)) % nodes }
  }
  const traffic = (atMs: number, most: number): Step => {
    const count = one([1, 1, between(2, 20), most])
    const sizeBytes = one([40, 100, between(40, 3000), Math.min(1_200_000, Math.floor(2_000_000 / count))])
    if (random() < 0.15) return { atMs, kind: 'broadcast', node: pair().from, count, sizeBytes }
    if (random() < 0.6)
      return { atMs, kind: 'send', ...pair(), count, sizeBytes, mixed: random() < 0.3, replies: random() < 0.2 }
    const [timeoutMs, abortMs] = [one([200, 5000, 30_000]), one([0, 0, 1, between(1, 3000)])]
    return { atMs, kind: 'request', ...pair(), count, sizeBytes, name: one(requestNames), timeoutMs, abortMs }
  }
  // Some runs target the race in which a connection is reused just as it becomes idle.
  const isSparse = random() < 0.4
  let atMs = 0
  if (isSparse)
    for (let count = between(5, 25); count > 0; count--) {
      const idleMs = IDLE_MS + one([0, 0, CLOSING_MS]) + between(-2000, 8000)
      atMs += one([between(0, 2000), idleMs])
      steps.push(traffic(atMs, 5))
    }
  else {
    atMs = one([5000, 30_000, 100_000])
    for (let count = between(5, 40); count > 0; count--) steps.push(traffic(between(0, atMs), one([20, 200, 1500])))
  }
  // Some sends go to several members in the same turn.
  for (const { atMs, ...step } of steps.slice())
    if (step.kind === 'send' && random() < 0.1)
      steps.push({ atMs, ...small, ...plain, from: step.from, to: (step.to + 1) % nodes })
  // Queues a small request after a large body.
  if (random() < 0.1) {
    const both = { atMs: between(0, atMs), ...pair() }
    steps.push({ ...both, ...plain, count: 1, sizeBytes: 6_000_000 }, { ...both, ...small, ...endless, name: 'echo' })
  }
  const faults = random() < 0.35 ? [] : faultKinds.filter(() => random() < 0.5)
  for (const kind of faults)
    for (let count = between(1, 4); count > 0; count--) {
      const at = { atMs: between(0, atMs + 5000) }
      const forMs = one([between(1, 3000), between(1, 8000), between(20_000, 90_000)])
      if (kind === 'crash') {
        const both = pair()
        steps.push({ ...at, kind, node: both.from, downMs: forMs, silent: random() < 0.5 })
        // Adds a request that is being handled at the time of the crash.
        if (random() < 0.5) steps.push({ ...both, ...small, ...endless, atMs: Math.max(0, at.atMs - 1000) })
      } else if (kind === 'stall') steps.push({ ...at, kind, node: between(0, nodes - 1), forMs })
      else if (kind === 'busy') {
        const both = pair()
        steps.push({ ...at, kind, node: both.to, forMs })
        if (random() < 0.3) steps.push({ ...at, ...both, ...plain, count: 400, sizeBytes: 20_000 })
      } else if (kind === 'break' || kind === 'drop') {
        const both = pair()
        // Adds traffic that is in flight when the fault begins.
        if (random() < 0.7) steps.push({ ...both, ...small, ...plain, atMs: Math.max(0, at.atMs - between(0, 150)) })
        steps.push({ ...at, kind, ...both })
      } else {
        const both = pair()
        steps.push({ ...at, kind, ...both, forMs })
        // The pair keeps sending during and after the fault.
        for (let more = one([0, 10, 30]); more > 0; more--)
          steps.push({
            ...(random() < 0.3 ? { kind: 'broadcast', node: both.from } : { ...both, ...plain }),
            ...small,
            atMs: at.atMs + between(0, 2 * forMs),
          })
      }
    }
  return {
    seed,
    nodes,
    others: nodes > 2 && random() < 0.2 ? [between(0, nodes - 1)] : [],
    latencyMs: isSparse ? one([1, 100, 2500]) : one([0.2, 5, 100]),
    pieceBytes: one([65_536, 65_536, 9000]),
    encrypts: random() < 0.2,
    steps: steps.sort((a, b) => a.atMs - b.atMs),
  }
}

const node = whole()
const pairForm = { from: node, to: node }
const spell = { ...pairForm, forMs: atLeast(0) }
const stepForms: Readonly<Record<Step['kind'], Readonly<Record<string, Field>>>> = {
  send: { ...pairForm, count: whole(1), sizeBytes: whole(40), mixed: flag, replies: flag },
  request: {
    ...pairForm,
    count: whole(1),
    sizeBytes: whole(40),
    name: among(...requestNames),
    timeoutMs: atLeast(0),
    abortMs: atLeast(0),
  },
  broadcast: { node, count: whole(1), sizeBytes: whole(40) },
  busy: { node, forMs: atLeast(0) },
  drop: pairForm,
  crash: { node, downMs: atLeast(0), silent: flag },
  cut: spell,
  break: pairForm,
  slow: spell,
  stall: { node, forMs: atLeast(0) },
  doubt: spell,
}

/** Schema of a case. */
export const messagingCaseForm: Form<MessagingCase> = {
  seed: whole(),
  nodes: whole(2),
  others: listOf(whole()),
  latencyMs: atLeast(0),
  pieceBytes: whole(1),
  encrypts: flag,
  steps: listOf((step) => {
    const kind = (step as Partial<Step> | null)?.kind
    return kind !== undefined && Object.hasOwn(stepForms, kind) && misfit(step, stepForms[kind]) === undefined
  }),
}
