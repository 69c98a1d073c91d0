/** Fault plans as plain data that can be printed, stored and shrunk, and a generator of random plans. */

/** Member indices in the order in which they were added to the cluster, or all members. */
export type Members = readonly number[] | 'all'

/** The directed links from one set of members to another. */
interface Links {
  readonly from: Members
  readonly to: Members
}

/** A link or clock fault that has a duration. */
export type LastingFault =
  /** Packets are lost, each with this probability. */
  | ({ readonly kind: 'loss'; readonly share: number } & Links)
  | ({ readonly kind: 'duplicate'; readonly share: number } & Links)
  /** Packets are delayed so that later ones overtake them, each with this probability. */
  | ({ readonly kind: 'reorder'; readonly share: number } & Links)
  /** Packets and stream data are delayed by about `delayMs`. */
  | ({ readonly kind: 'delay'; readonly delayMs: number } & Links)
  /** The links drop all traffic. */
  | ({ readonly kind: 'cut' } & Links)
  /** All traffic between the groups is dropped. A member that is in no group reaches all of them. */
  | { readonly kind: 'partition'; readonly groups: readonly (readonly number[])[] }
  | ({ readonly kind: 'stream-refusal' } & Links)
  | ({ readonly kind: 'stream-stall' } & Links)
  /** The member's clock runs at another rate. */
  | { readonly kind: 'clock'; readonly node: number; readonly rate: number }

/** A fault or action that happens to a member at a single point in time. */
export type MomentaryFault =
  /** The event loop is blocked for `forMs`. */
  | { readonly kind: 'stall'; readonly node: number; readonly forMs: number }
  /** The process stops without leaving. It restarts after `downMs`, if set. */
  | {
      readonly kind: 'crash'
      readonly node: number
      readonly downMs: number | undefined
      readonly incarnation: 'lower' | 'same' | 'higher'
      readonly address: 'same' | 'new'
    }
  | { readonly kind: 'meta'; readonly node: number }
  /** The member leaves. It then keeps responding (`stay`), or stops or rejoins after `backMs`. */
  | {
      readonly kind: 'leave'
      readonly node: number
      readonly next: 'stay' | 'stop' | 'rejoin'
      readonly backMs: number
    }
  /** Queues `count` broadcasts of up to `sizeBytes` each. The last one supersedes the first. */
  | {
      readonly kind: 'broadcast'
      readonly node: number
      readonly count: number
      readonly sizeBytes: number
      readonly class: 'local' | 'relayed' | 'user'
    }
  /** A new member joins through this one. */
  | { readonly kind: 'newcomer'; readonly via: number }
  /**
   * The member `to` receives a forged gossip message about another member, with its recorded incarnation plus `above`.
   */
  | {
      readonly kind: 'slander'
      readonly to: number
      readonly about: number
      readonly claim: 'suspect' | 'dead' | 'alive'
      readonly above: number
    }
  | { readonly kind: 'ping'; readonly node: number; readonly to: number }
  | { readonly kind: 'send'; readonly node: number; readonly to: number; readonly reliable: boolean }

/** One fault. Times are virtual milliseconds since the world started. */
export type Fault =
  (LastingFault & { readonly atMs: number; readonly forMs: number }) | (MomentaryFault & { readonly atMs: number })

/** The kind of a fault. */
export type FaultKind = Fault['kind']

/** All faults injected into one cluster, in chronological order. */
export type FaultPlan = readonly Fault[]

/** Returns whether a fault has a duration, as link and clock faults do. */
export const isLasting = (fault: Fault): fault is Extract<Fault, LastingFault> =>
  'forMs' in fault && fault.kind !== 'stall'

/** Returns the time at which a fault ends. */
export function endOf(fault: Fault): number {
  if ('forMs' in fault) return fault.atMs + fault.forMs
  if (fault.kind === 'crash') return fault.atMs + (fault.downMs ?? 0)
  return fault.kind === 'leave' ? fault.atMs + fault.backMs : fault.atMs
}

/** Returns the time at which the last fault of a plan ends. */
export const healedAt = (plan: FaultPlan): number => plan.reduce((latest, fault) => Math.max(latest, endOf(fault)), 0)

/** Options of {@link randomPlan}. */
export interface PlanOptions {
  /** Initial number of members. */
  readonly nodes: number
  /** Earliest start of the first fault. */
  readonly fromMs: number
  /** Latest end of the last fault. */
  readonly untilMs: number
  /** The fault kinds to use. Default: a random subset of {@link faultKinds}. */
  readonly kinds?: readonly FaultKind[] | undefined
}

/** Generates the random parameters of one fault. */
class Draw {
  readonly atMs: number
  readonly #random: () => number
  readonly #options: PlanOptions

  constructor(random: () => number, options: PlanOptions) {
    this.#random = random
    this.#options = options
    this.atMs = options.fromMs + this.#below((options.untilMs - options.fromMs) * 0.9)
  }

  one<T>(...choices: readonly T[]): T {
    return choices[this.#below(choices.length)]!
  }

  is(probability: number): boolean {
    return this.#random() < probability
  }

  node(): number {
    return this.#below(this.#options.nodes)
  }

  /** Returns a random duration near one of the given values, capped so that the fault ends by `untilMs`. */
  durationMs(...aboutMs: readonly number[]): number {
    const wantedMs = Math.ceil(this.one(...aboutMs) * (0.5 + this.#random()))
    return Math.max(1, Math.min(wantedMs, this.#options.untilMs - this.atMs))
  }

  forMs(): { readonly forMs: number } {
    return { forMs: this.durationMs(500, 3000, 10_000, 40_000, 120_000) }
  }

  /** Returns a random set of links: all to all, some to all, all to some, or some to some. */
  links(): Links {
    const some = (): number[] => Array.from({ length: 1 + this.#below(2) }, () => this.node())
    const which = this.#below(4)
    return { from: which % 2 === 0 ? 'all' : some(), to: which < 2 ? 'all' : some() }
  }

  groups(): number[][] {
    const groups: number[][] = [[], []]
    const share = this.one(0.1, 0.3, 0.5)
    for (let node = 0; node < this.#options.nodes; node++) groups[this.is(share) ? 0 : 1]!.push(node)
    return groups
  }

  #below(limit: number): number {
    return Math.floor(this.#random() * limit)
  }
}

type Details<Kind extends FaultKind> = (draw: Draw) => Omit<Extract<Fault, { kind: Kind }>, 'kind' | 'atMs'>

const onLinks = (draw: Draw) => ({ ...draw.links(), ...draw.forMs() })
const onPackets = (draw: Draw) => ({ ...draw.links(), share: draw.one(0.05, 0.3, 1), ...draw.forMs() })
const onMembers =
  <T>(details: (draw: Draw, node: number, other: number) => T) =>
  (draw: Draw): T =>
    details(draw, draw.node(), draw.node())

const details: { readonly [Kind in FaultKind]: Details<Kind> } = {
  loss: (draw) => ({ ...draw.links(), share: draw.one(0.05, 0.1, 0.3, 0.5), ...draw.forMs() }),
  duplicate: onPackets,
  reorder: onPackets,
  delay: (draw) => ({ ...draw.links(), delayMs: draw.one(5, 50, 150, 400, 900), ...draw.forMs() }),
  cut: onLinks,
  partition: (draw) => ({ groups: draw.groups(), ...draw.forMs() }),
  'stream-refusal': onLinks,
  'stream-stall': onLinks,
  clock: (draw) => ({ node: draw.node(), rate: draw.one(0.5, 0.9, 0.99, 1.01, 1.1, 2), ...draw.forMs() }),
  stall: onMembers((draw, node) => ({ node, forMs: draw.durationMs(50, 300, 700, 2000, 8000, 30_000) })),
  crash: onMembers((draw, node) => ({
    node,
    downMs: draw.is(0.3) ? undefined : draw.durationMs(200, 3000, 20_000, 60_000),
    incarnation: draw.one('lower', 'same', 'higher'),
    address: draw.is(0.3) ? 'new' : 'same',
  })),
  meta: onMembers((_draw, node) => ({ node })),
  leave: onMembers((draw, node) => ({
    node,
    backMs: draw.durationMs(500, 6000, 40_000),
    next: draw.one('stay', 'stop', 'rejoin'),
  })),
  broadcast: onMembers((draw, node) => ({
    node,
    sizeBytes: draw.one(0, 20, 300, 1300, 1390, 3000),
    count: draw.one(1, 2, 30),
    class: draw.one('local', 'relayed', 'user'),
  })),
  newcomer: onMembers((_draw, via) => ({ via })),
  slander: onMembers((draw, to, about) => ({
    to,
    about,
    claim: draw.one('suspect', 'suspect', 'dead', 'alive'),
    above: draw.one(0, 0, 1, 5),
  })),
  ping: onMembers((_draw, node, to) => ({ node, to })),
  send: onMembers((draw, node, to) => ({ node, to, reliable: draw.is(0.5) })),
}

/** All fault kinds, in report order. */
export const faultKinds = Object.keys(details) as readonly FaultKind[]

/** The kinds that represent members' own actions on a healthy network. */
export const fairKinds: readonly FaultKind[] = faultKinds.filter((kind) =>
  ['duplicate', 'crash', 'meta', 'leave', 'broadcast', 'newcomer', 'ping', 'send'].includes(kind),
)

/** Maximum number of faults of one kind in a random plan. */
const FAULTS_PER_KIND = 6
/** Probability that a random plan includes a given fault kind. */
const KIND_SHARE = 0.45

/** Generates a random fault plan. */
export function randomPlan(random: () => number, options: PlanOptions): FaultPlan {
  const kinds = options.kinds ?? faultKinds.filter(() => random() < KIND_SHARE)
  const draw = (kind: FaultKind): Fault => {
    const fault = new Draw(random, options)
    return { kind, ...details[kind](fault), atMs: fault.atMs } as Fault
  }
  return kinds
    .flatMap((kind) => Array.from({ length: 1 + Math.floor(random() * FAULTS_PER_KIND) }, () => draw(kind)))
    .sort((a, b) => a.atMs - b.atMs)
}
