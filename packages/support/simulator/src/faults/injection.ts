/** Applies fault plans to a cluster. */
import { processWide } from '@hearsay/runtime/internal'
import type { PacketMessage } from '@hearsay/wire'
import type { Cluster } from '../cluster.ts'
import { counted } from '../laws/gossip.ts'
import { Blockade, type LinkFaults, noFaults } from '../links.ts'
import { isUp, type SimNode } from '../node.ts'
import {
  type Fault,
  type FaultKind,
  type FaultPlan,
  isLasting,
  type LastingFault,
  type Members,
  type MomentaryFault,
} from './plan.ts'

/**
 * Schedules the start and end of every fault in a plan. Times are world times; a fault in the past happens immediately.
 * Faults on nonexistent members are skipped, so a plan can be replayed on a smaller cluster. Manual network and clock
 * settings, and the faults of other plans, remain in effect.
 *
 * Returns the number of faults injected by kind. The counts grow as the world runs.
 */
export function apply(plan: FaultPlan, cluster: Cluster): Map<FaultKind, number> {
  const { world } = cluster
  const lasting = byCluster.getOrInsertComputed(cluster, () => new LastingFaults(cluster))
  const momentary = new MomentaryFaults(cluster)
  const done = new Map<FaultKind, number>()
  const count = ({ kind }: Fault): void => void done.set(kind, (done.get(kind) ?? 0) + 1)
  for (const fault of plan) {
    const inMs = Math.max(0, fault.atMs - world.now)
    if (isLasting(fault)) {
      // Copy the fault, so that it has a distinct identity even if the plan is applied twice.
      const active = { ...fault }
      world.schedule(inMs, () => {
        count(fault)
        lasting.set(active, true)
      })
      world.schedule(inMs + fault.forMs, () => lasting.set(active, false))
    } else world.schedule(inMs, () => momentary.apply(fault) && count(fault))
  }
  return done
}

/** First request ID of injected faults, chosen so that it does not collide with other requests. */
const FIRST_REQUEST = 1_000_000
/** Number of seeds given to a member that restarts or rejoins. */
const SEED_COUNT = 3

type Of<Kind extends FaultKind> = Extract<MomentaryFault, { readonly kind: Kind }>

/**
 * Applies instantaneous faults to single members. A fault that no longer applies, such as crashing a crashed member, is
 * skipped.
 */
class MomentaryFaults {
  readonly #cluster: Cluster
  #request = FIRST_REQUEST
  #metas = 0
  #broadcasts = 0

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** Applies a fault. Returns false if it was skipped. */
  apply(fault: MomentaryFault): boolean {
    if (fault.kind === 'slander') return this.#slander(fault)
    const node = this.#up(fault.kind === 'newcomer' ? fault.via : fault.node)
    if (!node) return false
    switch (fault.kind) {
      case 'stall':
        node.stall(fault.forMs)
        return true
      case 'meta':
        node.updateMeta(numberBytes(++this.#metas))
        return true
      case 'newcomer': {
        const newcomer = this.#cluster.add()
        tellSeeds(newcomer, [node])
        newcomer.join([node])
        return true
      }
      case 'crash':
        return this.#crash(node, fault)
      case 'leave':
        return this.#leave(node, fault)
      case 'broadcast':
        return this.#broadcast(node, fault)
      case 'ping':
      case 'send':
        return this.#talk(node, fault)
    }
  }

  #crash(node: SimNode, { downMs, incarnation, address }: Of<'crash'>): boolean {
    node.crash()
    if (downMs === undefined) return true
    const { life } = node
    this.#cluster.world.schedule(downMs, () => {
      if (node.state !== 'crashed' || node.life !== life) return
      const seeds = this.#seeds(node)
      node.restart({ incarnation, address, seeds })
      tellSeeds(node, seeds)
    })
    return true
  }

  #leave(node: SimNode, { next, backMs }: Of<'leave'>): boolean {
    // The last running member never leaves.
    if (this.#cluster.nodes.filter(isUp).length <= 1) return false
    node.leave()
    const { life } = node
    if (next === 'stay') return true
    this.#cluster.world.schedule(backMs, () => {
      if (node.running === undefined || node.life !== life) return
      if (next === 'stop') return node.retire()
      node.input({ kind: 'rejoin', request: ++this.#request })
      const seeds = this.#seeds(node)
      if (seeds.length > 0) node.join(seeds)
    })
    return true
  }

  #broadcast(node: SimNode, { count, sizeBytes, class: lane }: Of<'broadcast'>): boolean {
    for (let each = 0; each < count; each++) {
      const version = ++this.#broadcasts
      // The first broadcast has the full size, and the others have varying sizes.
      const payload = new Uint8Array(each === 0 ? sizeBytes : (version * 37) % (sizeBytes + 1)).fill(version % 251)
      const key = each === count - 1 ? `${node.name}-0` : `${node.name}-${each}`
      node.input({ kind: 'broadcast', item: counted({ key, names: [], version, class: lane, payload }) })
    }
    return true
  }

  #talk(node: SimNode, fault: Of<'ping' | 'send'>): boolean {
    const other = this.#cluster.nodes[fault.to]
    if (!other || other === node) return false
    const request = ++this.#request
    if (fault.kind === 'ping') node.input({ kind: 'ping', request, node: other.name, address: other.endpoint })
    else node.input({ kind: 'send', request, to: other.name, payload: numberBytes(request), reliable: fault.reliable })
    return true
  }

  #slander({ to, about, claim, above }: Of<'slander'>): boolean {
    const { nodes } = this.#cluster
    const [listener, victim] = [this.#up(to), nodes[about]]
    if (!listener || !victim || victim === listener || victim.state === 'left') return false
    const record = listener.machine.member(victim.name)
    if (!record || record.status === 'left') return false
    const sender = nodes.find((node) => node !== listener && node !== victim)
    const message = falseClaim(claim, victim, record.meta, record.incarnation + above, sender?.name ?? listener.name)
    listener.input({ kind: 'packet', from: sender?.endpoint ?? victim.endpoint, messages: [message] })
    return true
  }

  #seeds(except: SimNode): SimNode[] {
    return this.#cluster.nodes.filter((node) => node !== except && isUp(node)).slice(0, SEED_COUNT)
  }

  #up(index: number): SimNode | undefined {
    const node = this.#cluster.nodes[index]
    return node?.running !== undefined && node.machine.self.status === 'alive' ? node : undefined
  }
}

/** Gives a member its seed addresses, which it retries while no live member has them, as the production driver does. */
export const tellSeeds = (node: SimNode, seeds: readonly SimNode[]): void =>
  node.running?.setSeeds(seeds.map(({ endpoint }) => endpoint))

/** Forges a gossip message about a member. */
function falseClaim(
  type: Of<'slander'>['claim'],
  { name: node, machine: { table } }: SimNode,
  meta: Uint8Array,
  incarnation: number,
  from: string,
): PacketMessage {
  if (type !== 'alive') return { type, incarnation, node, from }
  const { selfIndex } = table
  const [port, versions] = [table.port(selfIndex), table.versions(selfIndex)]
  const address = table.address(selfIndex).slice()
  return { type, incarnation, node, address, port, meta: meta.length === 0 ? null : meta, versions }
}

/** Encodes a number as four big-endian bytes. */
function numberBytes(value: number): Uint8Array {
  const bytes = new Uint8Array(4)
  new DataView(bytes.buffer).setUint32(0, value)
  return bytes
}

type LinkFault = Exclude<LastingFault, { readonly kind: 'clock' }>

/** The active faults of each cluster, shared between plans so that the end of one fault does not cancel another. */
const byCluster = processWide('simulator.lasting-faults', () => new WeakMap<Cluster, LastingFaults>())

/** Faults of links and clocks that are active on one cluster. */
class LastingFaults {
  readonly #cluster: Cluster
  /** The active faults, in the order in which they started. */
  readonly #active = new Set<LastingFault>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    // Active faults also apply to members that are added later.
    cluster.observe({
      lifecycle: ({ index }, what) => {
        if (what !== 'start' || this.#active.size === 0) return
        this.#setLinks()
        this.#setClock(index)
      },
    })
  }

  /** Starts or ends a fault. */
  set(fault: LastingFault, isActive: boolean): void {
    if (isActive) this.#active.add(fault)
    else this.#active.delete(fault)
    if (fault.kind === 'clock') this.#setClock(fault.node)
    else this.#setLinks()
  }

  #setLinks(): void {
    const { network, nodes } = this.#cluster
    const faults = [...this.#active].filter((fault) => fault.kind !== 'clock')
    for (const from of nodes)
      for (const to of nodes) if (from !== to) network.setFaults(from, to, faultsBetween(faults, from.index, to.index))
  }

  /** Applies the clock fault of a member. If several are active, the most recent one wins. */
  #setClock(index: number): void {
    let rate: number | undefined
    for (const fault of this.#active) if (fault.kind === 'clock' && fault.node === index) ({ rate } = fault)
    this.#cluster.nodes[index]?.setClockFault(rate)
  }
}

const blockades: Partial<Record<FaultKind, number>> = {
  cut: Blockade.cut,
  partition: Blockade.cut,
  'stream-refusal': Blockade.refuse,
  'stream-stall': Blockade.stall,
}

function faultsBetween(all: readonly LinkFault[], from: number, to: number): LinkFaults {
  const faults = all.filter((fault) => concerns(fault, from, to))
  if (faults.length === 0) return noFaults
  const most = (kind: FaultKind): number =>
    Math.max(0, ...faults.map((fault) => (fault.kind === kind && 'share' in fault ? fault.share : 0)))
  return {
    loss: most('loss'),
    duplicate: most('duplicate'),
    reorder: most('reorder'),
    extraMs: Math.max(0, ...faults.map((fault) => (fault.kind === 'delay' ? fault.delayMs : 0))),
    blocked: faults.reduce((bits, { kind }) => bits | (blockades[kind] ?? 0), 0),
  }
}

function concerns(fault: LinkFault, from: number, to: number): boolean {
  const includes = (members: Members, index: number): boolean => members === 'all' || members.includes(index)
  if (fault.kind !== 'partition') return includes(fault.from, from) && includes(fault.to, to)
  const [a, b] = [from, to].map((index) => fault.groups.findIndex((group) => group.includes(index)))
  return a! >= 0 && b! >= 0 && a !== b
}
