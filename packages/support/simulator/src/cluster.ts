/** A simulated cluster: many members that share a virtual clock and network. */

import { improved, lan, type Policy, type Tuning } from '@hearsay/membership'
import {
  checkMemberName,
  completeTuning,
  MAX_PING_PAYLOAD_BYTES,
  Machine,
  mixed,
  type WithTuningOverrides,
} from '@hearsay/membership/internal'
import { given, OptionProblems, throwIfAny } from '@hearsay/runtime/internal'
import { formatAddress, parseAddress } from '@hearsay/wire'
import { defaultVersions } from '@hearsay/wire/internal'
import {
  type ClusterOptions,
  clusterChecks,
  type FormOptions,
  formChecks,
  type NodeOptions,
  nodeChecks,
} from './cluster-options.ts'
import { ByteCodec, type Codec, ReferenceCodec } from './codec.ts'
import { SimulatorError } from './errors.ts'
import { Network, type Port } from './network.ts'
import { type Birth, type Maker, SimNode } from './node.ts'
import { type Observer, Observers } from './observer.ts'
import { assertValidOptions, badOption } from './options.ts'
import { Cards, CHUNK_MASK, CHUNK_SHIFT, Chunk, State } from './overlay/storage.ts'
import { type Base, OverlayTable } from './overlay/table.ts'
import { Life, ProcessDelegates, processSystem, type Stage } from './process.ts'
import { Trace } from './trace.ts'
import { Clock, World } from './world.ts'

const DEFAULT_PACKET_BUDGET_BYTES = 1400
const MEMBER_PORT = 7946
const noBytes = new Uint8Array(0)

/** A simulated network and its members. A run is fully determined by the seed and the calls made on the cluster. */
export class Cluster {
  readonly world: World
  readonly network: Network
  readonly trace = new Trace()
  readonly nodes: readonly SimNode[]
  /** Packets that members dropped because their inbound queue was full. */
  overloadCount = 0
  readonly #nodes: SimNode[] = []
  readonly #options: ClusterOptions
  readonly #policy: Policy
  readonly #observers = new Observers()
  readonly #codec: Codec
  readonly #stage: Stage
  readonly #cards: Cards
  readonly #names = new Set<string>()
  /** The initial peer table that all members created by `form` share. */
  #base: Base | undefined
  #hosts = 0

  /** Throws `BAD_OPTION` for invalid options. */
  constructor(init: WithTuningOverrides<ClusterOptions> = {}) {
    const options = completeTuning<ClusterOptions>(init, lan)
    assertValidOptions(options, clusterChecks)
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
   * Creates `size` members that already know each other as alive with incarnation 1, without any join traffic. Call it
   * once, before adding any other member. Throws `BAD_STATE` or `BAD_OPTION`.
   */
  form(size: number, init: WithTuningOverrides<FormOptions> = {}): void {
    const options = completeTuning<FormOptions>(init, this.#options.tuning ?? lan)
    const problems = new OptionProblems()
    problems.count(size, 'size', 0)
    assertValidOptions(options, formChecks, problems)
    if (this.#nodes.length > 0)
      throw new SimulatorError('BAD_STATE', 'form() must be called before any member is added')
    const names = this.#newNames(0, size)
    const ports = names.map(() => this.#newPort())
    this.#base = this.#sharedBase(names, ports, options)
    for (const [index, port] of ports.entries()) this.#add(names[index]!, port, options, true)
  }

  /** Adds and starts a member that knows only itself. Call its `join` to connect it to others. Throws `BAD_OPTION`. */
  add(init: WithTuningOverrides<NodeOptions> = {}): SimNode {
    const options = completeTuning<NodeOptions>(init, this.#options.tuning ?? lan)
    assertValidOptions(options, nodeChecks)
    const { name, address } = options
    const port = address === undefined ? this.#newPort() : this.#portAt(address)
    if (port.life !== undefined) throw new SimulatorError('BAD_OPTION', `address: ${port.endpoint} is already in use`)
    // An explicit name may be a duplicate, because a name conflict is a fault worth simulating.
    if (name !== undefined) this.#names.add(name)
    return this.#add(name ?? this.#newNames(this.#nodes.length, 1)[0]!, port, options)
  }

  /** Total bytes encoded for packets and streams. 0 when messages are passed by reference. */
  get madeBytes(): number {
    return this.#codec.madeBytes
  }

  /** Adds an observer for all later events. */
  observe(observer: Observer): void {
    this.#observers.add(observer)
  }

  /** Advances virtual time up to and including `untilMs`. */
  run(untilMs: number): void {
    this.world.run(untilMs)
  }

  /** Notifies the observers that the run has ended. */
  end(): void {
    this.#observers.end(this.world.now)
  }

  #add(name: string, port: Port, options: NodeOptions, isFormed = false): SimNode {
    const maker: Maker = {
      world: this.world,
      clock: this.#stage.clock,
      trace: this.trace,
      make: (node, clock, birth) => this.#process(node, clock, birth, options),
      freshEndpoint: () => this.#newPort().endpoint,
      nodeAt: (endpoint) => this.network.port(endpoint).life?.node,
      report: (node, step) => this.#observers.lifecycle(node, step, this.world.now),
    }
    const incarnation = options.incarnation ?? 1
    const node = new SimNode(maker, this.#nodes.length, name, { endpoint: port.endpoint, incarnation, isFormed })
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
      port: this.network.port(birth.endpoint),
      machine: (self) => {
        if (make) {
          const system = processSystem(self, birth.life, this.world)
          delegates = new ProcessDelegates(make({ node, life: birth.life, system }), self, tuning.streamTimeoutMs)
        }
        return this.#machine(self, birth, options, tuning, policy, delegates)
      },
      probeTimeoutMs: tuning.probe.timeoutMs,
      rejoinIntervalMs: tuning.rejoin.intervalMs,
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
    const { ip, port } = parseAddress(birth.endpoint)!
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
      localState: (join, recipient) => {
        const state = delegates?.localState(join, recipient)
        return state && state.length > 0 ? state : (localState?.(join) ?? noBytes)
      },
      policy,
      research: { ...this.#options.research, ...given(options.research ?? {}) },
      hooks: { ...options.hooks, ...delegates?.hooks(MAX_PING_PAYLOAD_BYTES) },
      table: (self) => new OverlayTable(this.#cards, self, birth.isFormed ? this.#base : undefined),
      announce: !birth.isFormed,
    })
  }

  #sharedBase(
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

  /** Returns the `Port` object for an address, after normalizing its notation. */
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

  /**
   * Reserves names for `count` members from index `first`. Throws `BAD_OPTION` and reserves none if any is invalid or
   * in use.
   */
  #newNames(first: number, count: number): readonly string[] {
    const made = new Set<string>()
    for (let index = first; index < first + count; index++) {
      const name = this.#options.nameOf ? this.#options.nameOf(index) : this.#numberedName(index)
      const problems = new OptionProblems()
      if (checkMemberName(problems, name, 'nameOf')) {
        const isTaken = this.#names.has(name) || made.has(name)
        problems.require(!isTaken, 'nameOf', `gives member ${index} the name ${name}, which is already in use`)
      }
      throwIfAny(problems, badOption)
      made.add(name)
    }
    for (const name of made) this.#names.add(name)
    return [...made]
  }

  /** Returns the first default name from `index` on that is not already in use. */
  #numberedName(index: number): string {
    const name = `node-${String(index).padStart(5, '0')}`
    return this.#names.has(name) ? this.#numberedName(index + 1) : name
  }
}
