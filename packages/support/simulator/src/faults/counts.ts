/** Counts how often each fault really happened to members and packets, not how often it was planned. */
import type { MemberEvent } from '@hearsay/membership'
import type { Effect, Input } from '@hearsay/membership/internal'
import type { Part } from '@hearsay/wire'
import type { LifecycleStep, SimNode } from '../node.ts'
import type { Observer, PacketFate, StreamFate } from '../observer.ts'

/** The labels under which faults and their consequences are counted. */
export const faultLabels = [
  'packet lost',
  'packet duplicated',
  'packet overtaken',
  'packet late by 100 ms or more',
  'packet cut',
  'packet to nobody',
  'stream cut',
  'stream refused',
  'stream stalled',
  'stream failed',
  'event loop stalled',
  'lag reported',
  'clock off',
  'crash',
  'restart, lower incarnation',
  'restart, same incarnation',
  'restart, higher incarnation',
  'restart, other address',
  'newcomer',
  'metadata updated',
  'left',
  'stopped after leaving',
  'rejoined after leaving',
  'broadcast queued',
  'false claim heard',
  'own claim refuted',
  'suspected',
  'suspicion refuted',
  'declared dead',
  'forgotten',
  'conflict',
  'ping of the application',
  'message of the application',
] as const

/** One of {@link faultLabels}. */
export type FaultLabel = (typeof faultLabels)[number]

type Labels<Name extends string> = Partial<Record<Name, FaultLabel>>

const ofPackets: Labels<PacketFate> = {
  lost: 'packet lost',
  cut: 'packet cut',
  nobody: 'packet to nobody',
  duplicated: 'packet duplicated',
}
const ofStreams: Labels<StreamFate> = {
  cut: 'stream cut',
  refused: 'stream refused',
  stalled: 'stream stalled',
  failed: 'stream failed',
}
const ofProcesses: Labels<LifecycleStep> = {
  crash: 'crash',
  stall: 'event loop stalled',
  leave: 'left',
  retire: 'stopped after leaving',
}
const ofInputs: Labels<Input['kind']> = {
  lag: 'lag reported',
  'update-meta': 'metadata updated',
  rejoin: 'rejoined after leaving',
  broadcast: 'broadcast queued',
  ping: 'ping of the application',
  send: 'message of the application',
}
const ofEvents: Labels<MemberEvent['type']> = {
  suspect: 'suspected',
  alive: 'suspicion refuted',
  fail: 'declared dead',
  reap: 'forgotten',
  conflict: 'conflict',
}

const LATE_MS = 100

/** An observer that counts faults and their consequences by label. */
export class FaultCounts implements Observer {
  readonly counts = new Map<FaultLabel, number>(faultLabels.map((label) => [label, 0]))
  /** The packets in flight, with the number of copies of each. */
  readonly #flights = new Map<readonly Part[], { readonly atMs: number; readonly order: number; copies: number }>()
  /** The highest send order delivered so far, by sender and receiver. */
  readonly #arrived = new Map<number, number>()
  readonly #crashed = new Map<SimNode, { incarnation: number; endpoint: string }>()
  readonly #oddClocks = new Map<SimNode, number>()
  readonly #refutations = new WeakMap<object, number>()
  #order = 0

  packet(from: SimNode, to: SimNode | undefined, fate: PacketFate, parts: readonly Part[], now: number): void {
    this.add(ofPackets[fate])
    if (fate === 'sent') {
      this.#flights.set(parts, { atMs: now, order: ++this.#order, copies: 1 })
      return
    }
    const flight = this.#flights.get(parts)
    if (!flight) return
    if (fate === 'duplicated') {
      flight.copies++
      return
    }
    if (fate === 'delivered' && to) {
      if (now - flight.atMs >= LATE_MS) this.add('packet late by 100 ms or more')
      const way = from.index * 2 ** 20 + to.index
      if (flight.order < (this.#arrived.get(way) ?? 0)) this.add('packet overtaken')
      else this.#arrived.set(way, flight.order)
    }
    if (--flight.copies === 0) this.#flights.delete(parts)
  }

  stream(_from: SimNode, _to: SimNode | undefined, fate: StreamFate): void {
    this.add(ofStreams[fate])
  }

  lifecycle(node: SimNode, what: LifecycleStep): void {
    this.add(ofProcesses[what])
    const { endpoint } = node
    const { incarnation } = node.machine.self
    if (what === 'crash') this.#crashed.set(node, { incarnation, endpoint })
    const before = this.#crashed.get(node)
    if (what !== 'restart' || !before) return
    const change = incarnation === before.incarnation ? 'same' : incarnation < before.incarnation ? 'lower' : 'higher'
    this.add(`restart, ${change} incarnation`)
    if (endpoint !== before.endpoint) this.add('restart, other address')
  }

  beforeInput(node: SimNode, input: Input): void {
    this.add(ofInputs[input.kind])
    if (node.clockRate !== 1 && this.#oddClocks.get(node) !== node.clockRate) this.add('clock off')
    if (node.clockRate !== 1 || this.#oddClocks.size > 0) this.#oddClocks.set(node, node.clockRate)
  }

  afterInput(node: SimNode, input: Input, effects: readonly Effect[]): void {
    for (const effect of effects) {
      if (effect.kind !== 'event') continue
      const { type, member } = effect.event
      this.add(ofEvents[type])
      if (type === 'join' && member.name === node.name && input.kind === 'start' && node.life === 0)
        this.add('newcomer')
    }
    if (input.kind !== 'packet' && input.kind !== 'stream-request' && input.kind !== 'stream-reply') return
    const { refutations } = node.machine.counts()
    const before = this.#refutations.get(node.machine) ?? 0
    if (refutations === before) return
    this.#refutations.set(node.machine, refutations)
    this.add('own claim refuted', refutations - before)
  }

  /** Counts an event that an observer cannot detect, such as a forged gossip message. */
  add(label: FaultLabel | undefined, by = 1): void {
    if (label) this.counts.set(label, (this.counts.get(label) ?? 0) + by)
  }
}
