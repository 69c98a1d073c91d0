/** Many members in one world. */
import { improved, lan, MAX_PING_PAYLOAD_BYTES, type Policy, type Tuning } from '@hearsay/membership'
import { checkMemberName, Machine, type MachineHooks, mixed, type Research } from '@hearsay/membership/internal'
import { given, OptionProblems, type Some } from '@hearsay/runtime'
import { throwIfAny } from '@hearsay/runtime/internal'
import { defaultVersions, formatAddress, parseAddress, type Versions } from '@hearsay/wire'
import { ByteCodec, type Codec, type Envelope, ReferenceCodec } from './codec.ts'
import { SimulatorError } from './errors.ts'
import { Network, type NetworkOptions, type Port } from './network.ts'
import { type Birth, type Maker, type NodeHooks, SimNode } from './node.ts'
import { type Observer, Observers } from './observer.ts'
import { badOption, clusterChecks, demandOptions, formChecks, nodeChecks } from './options.ts'
import { Cards, CHUNK_MASK, CHUNK_SHIFT, Chunk, State } from './overlay/storage.ts'
import { type Base, OverlayTable } from './overlay/table.ts'
import { Life, ProcessDelegates, processSystem, type Stage } from './process.ts'
import { Trace } from './trace.ts'
import { Clock, World } from './world.ts'

/** What a cluster is made from. */
export interface ClusterOptions {
  /** Default: a new one of `seed`. */
  readonly world?: World | undefined
  /** Default 1. */
  readonly seed?: number | undefined
  /** Default: memberlist's preset for a local network. */
  readonly tuning?: Tuning | undefined
  /** Default: ours. */
  readonly policy?: Some<Policy> | undefined
  readonly research?: Some<Research> | undefined
  readonly network?: NetworkOptions | undefined
  /** Sends the very bytes of production, encoded, sealed, opened and decoded, instead of messages by reference. Default false. */
  readonly bytes?: boolean | undefined
  /** Label and encryption; without `bytes` they only take their room in packets. Default none. */
  readonly envelope?: Envelope | undefined
  /** Default 1400, as over UDP. */
  readonly packetBudgetBytes?: number | undefined
  /** For members without a name, a new one for each. Default: `node-00000`, `node-00001`, … */
  readonly nameOf?: ((index: number) => string) | undefined
  readonly observers?: readonly Observer[] | undefined
  /** Of every member that has none of its own, newcomers in a plan of faults among them. See {@link NodeHooks}. */
  readonly delegates?: NodeHooks['delegates'] | undefined
}

/** What may be set for all members that a cluster is formed from. */
export interface FormOptions extends NodeHooks {
  /** At most 512 bytes. */
  readonly meta?: Uint8Array | undefined
  readonly versions?: Versions | undefined
  readonly tuning?: Tuning | undefined
  readonly policy?: Some<Policy> | undefined
  readonly research?: Some<Research> | undefined
  readonly hooks?: MachineHooks | undefined
}

/** @deprecated Use {@link FormOptions}. */
export type FounderOptions = FormOptions

/** How one member differs from the others. */
export interface NodeOptions extends FormOptions {
  /** 1 to 255 bytes, without `/`. Default: by `nameOf` of the cluster. */
  readonly name?: string | undefined
  /** `ip:port`. Default: the next free one, from `10.0.0.1:7946` on. */
  readonly address?: string | undefined
  /** Default 1. */
  readonly incarnation?: number | undefined
}

const DEFAULT_PACKET_BUDGET_BYTES = 1400
const MEMBER_PORT = 7946
const noBytes = new Uint8Array(0)

/** A network and its members. Everything that happens follows from the seed and from what is asked of it. */
export class Cluster {
  readonly world: World
  readonly network: Network
  readonly trace = new Trace()
  readonly nodes: readonly SimNode[]
  /** Packets that members refused because too many waited to be handled. */
  overloadCount = 0
  readonly #nodes: SimNode[] = []
  readonly #options: ClusterOptions
  readonly #policy: Policy
  readonly #observers = new Observers()
  readonly #codec: Codec
  readonly #stage: Stage
  readonly #cards: Cards
  readonly #names = new Set<string>()
  /** What all formed members believe at first. */
  #base: Base | undefined
  #hosts = 0

  /** Throws `BAD_OPTION`. */
  constructor(options: ClusterOptions = {}) {
    demandOptions(options, clusterChecks)
    this.#options = options
    this.#policy = { ...improved, ...given(options.policy ?? {}) }
    this.nodes = this.#nodes
    this.world = options.world ?? new World({ seed: options.seed })
    for (const observer of options.observers ?? []) this.#observers.add(observer)
    const envelope = options.envelope ?? {}
    this.#codec = options.bytes ? new ByteCodec(envelope) : new ReferenceCodec(envelope)
    this.network = new Network(this.world, this.#observers, this.#codec, this.#nodes, options.network)
    this.#cards = new Cards(this.network.ports)
    this.#stage = {
      world: this.world,
      clock: new Clock(this.world),
      network: this.network,
      observers: this.#observers,
      trace: this.trace,
      codec: this.#codec,
      streamTimeoutMs: (options.tuning ?? lan).streamTimeoutMs,
      overload: () => void this.overloadCount++,
    }
  }

  /**
   * Adds `size` members that all know each other, alive with incarnation 1, and announce nothing. Once, before any other
   * member; throws `BAD_STATE` otherwise, and `BAD_OPTION`.
   */
  form(size: number, options: FormOptions = {}): void {
    const problems = new OptionProblems()
    problems.count(size, 'size', 0)
    demandOptions(options, formChecks, problems)
    if (this.#nodes.length > 0) throw new SimulatorError('BAD_STATE', 'a cluster is formed before any member is added')
    const names = this.#newNames(0, size)
    const ports = names.map(() => this.#newPort())
    this.#base = this.#commonBeliefs(names, ports, options)
    for (const [index, port] of ports.entries()) this.#add(names[index]!, port, options, true)
  }

  /** Adds a member that knows only itself. It is started at once; let it `join` others. Throws `BAD_OPTION`. */
  add(options: NodeOptions = {}): SimNode {
    demandOptions(options, nodeChecks)
    const { name, address } = options
    const port = address === undefined ? this.#newPort() : this.#portAt(address)
    if (port.life !== undefined) throw new SimulatorError('BAD_OPTION', `address: ${port.endpoint} is taken`)
    // A given name may be taken: two members of one name are a fault that happens.
    if (name !== undefined) this.#names.add(name)
    return this.#add(name ?? this.#newNames(this.#nodes.length, 1)[0]!, port, options)
  }

  /** Bytes that were made for packets and streams: 0 where messages travel by reference. */
  get madeBytes(): number {
    return this.#codec.madeBytes
  }

  /** From now on. */
  observe(observer: Observer): void {
    this.#observers.add(observer)
  }

  /** Lets time pass until `untilMs`, that instant included. */
  run(untilMs: number): void {
    this.world.run(untilMs)
  }

  /** Tells the observers that the run is over. */
  end(): void {
    this.#observers.end(this.world.now)
  }

  #add(name: string, port: Port, options: NodeOptions, isFormed = false): SimNode {
    const maker: Maker = {
      stage: this.#stage,
      make: (node, clock, birth) => this.#process(node, clock, birth, options),
      freshPort: () => this.#newPort(),
    }
    const incarnation = options.incarnation ?? 1
    const node = new SimNode(maker, this.#nodes.length, name, { port, incarnation, isFormed })
    this.#nodes.push(node)
    node.begin()
    return node
  }

  #process(node: SimNode, clock: Clock, birth: Birth, options: NodeOptions): Life {
    const { tuning = this.#options.tuning ?? lan, onEffect } = options
    const policy = options.policy ? { ...this.#policy, ...given(options.policy) } : this.#policy
    const make = options.delegates ?? this.#options.delegates
    let delegates: ProcessDelegates | undefined
    const life = new Life({
      stage: this.#stage,
      node,
      clock,
      port: birth.port,
      machine: (self) => {
        if (make) {
          const system = processSystem(self, birth.life, this.world)
          delegates = new ProcessDelegates(make({ node, life: birth.life, system }), self, tuning.streamTimeoutMs)
        }
        return this.#machine(self, birth, options, tuning, policy, delegates)
      },
      probeTimeoutMs: tuning.probe.timeoutMs,
      drainsBeforeVerdicts: policy.lagAwareness,
      onEffect: make
        ? (effect) => {
            delegates?.perform(effect)
            onEffect?.(effect)
          }
        : onEffect,
    })
    delegates?.attachToProcess()
    return life
  }

  #machine(
    life: Life,
    birth: Birth,
    options: NodeOptions,
    tuning: Tuning,
    policy: Policy,
    delegates: ProcessDelegates | undefined,
  ): Machine {
    const { localState, meta = noBytes, versions = defaultVersions } = options
    const { ip, port } = parseAddress(birth.port.endpoint)!
    const ownMeta = birth.isFormed ? undefined : delegates?.meta()
    return new Machine({
      self: { name: life.node.name, address: ip, port, meta: ownMeta ?? meta, versions },
      tuning,
      packet: {
        budgetBytes: this.#options.packetBudgetBytes ?? DEFAULT_PACKET_BUDGET_BYTES,
        overheadBytes: () => this.#codec.overheadBytes,
      },
      initialIncarnation: birth.incarnation,
      random: this.world.random('machine', life.node.index, birth.life),
      wallOffsetMs: () => this.world.now - life.now(),
      localState: (join) => {
        const state = delegates?.localState(join)
        return state && state.length > 0 ? state : (localState?.(join) ?? noBytes)
      },
      policy,
      research: { ...this.#options.research, ...given(options.research ?? {}) },
      hooks: { ...options.hooks, ...delegates?.hooks(MAX_PING_PAYLOAD_BYTES) },
      table: (self) => new OverlayTable(this.#cards, self, birth.isFormed ? this.#base : undefined),
      announce: !birth.isFormed,
    })
  }

  #commonBeliefs(
    names: readonly string[],
    ports: readonly Port[],
    { meta = noBytes, versions = defaultVersions }: FormOptions,
  ): Base {
    const chunks: Chunk[] = []
    let liveHash = 0
    for (const [index, port] of ports.entries()) {
      const number = this.#cards.nameIndex(names[index]!)
      const { ip, port: at } = parseAddress(port.endpoint)!
      const card = this.#cards.card(number, ip, at, meta, versions)
      if ((index & CHUNK_MASK) === 0) chunks.push(new Chunk())
      chunks[index >> CHUNK_SHIFT]!.set(index & CHUNK_MASK, card.id, State.alive, 1, 1, this.world.now)
      liveHash ^= mixed(card.placeHash)
    }
    return { chunks, size: ports.length, liveHash }
  }

  /** In whatever form the address is written. */
  #portAt(address: string): Port {
    const { ip, port } = parseAddress(address)!
    return this.network.port(formatAddress(ip, port))
  }

  #newPort(): Port {
    for (;;) {
      const host = ++this.#hosts
      const port = this.network.port(`10.${(host >> 16) & 255}.${(host >> 8) & 255}.${host & 255}:${MEMBER_PORT}`)
      if (port.life === undefined) return port
    }
  }

  /** Names of `count` members from `first` on. Throws `BAD_OPTION` at the first that is invalid or taken, and takes none then. */
  #newNames(first: number, count: number): readonly string[] {
    const made = new Set<string>()
    for (let index = first; index < first + count; index++) {
      const name = this.#options.nameOf ? this.#options.nameOf(index) : this.#numberedName(index)
      const problems = new OptionProblems()
      if (checkMemberName(problems, name, 'nameOf')) {
        const isTaken = this.#names.has(name) || made.has(name)
        problems.require(!isTaken, 'nameOf', `gives member ${index} the name ${name}, which is taken`)
      }
      throwIfAny(problems, badOption)
      made.add(name)
    }
    for (const name of made) this.#names.add(name)
    return [...made]
  }

  /** With the next number that no given name has. */
  #numberedName(index: number): string {
    const name = `node-${String(index).padStart(5, '0')}`
    return this.#names.has(name) ? this.#numberedName(index + 1) : name
  }
}
