/** How checkers and experiments watch a cluster. */

import type { Effect, Input } from '@hearsay/membership/internal'
import type { Part } from '@hearsay/wire'
import type { LifecycleStep, SimNode } from './node.ts'

/**
 * What happened to a packet. Every packet is first `sent`, and `duplicated` if a second copy is made. Each copy is then
 * `lost` (at random or to a full receive queue), `cut`, `delivered`, or finds `nobody` at its address.
 */
export type PacketFate = 'sent' | 'lost' | 'cut' | 'duplicated' | 'delivered' | 'nobody'

/**
 * What happened to a stream: `opened` once it is connected, `cut` or `stalled` the first time data does not get
 * through, and finally `answered`, `refused`, or `failed` for any other reason.
 */
export type StreamFate = 'opened' | 'refused' | 'cut' | 'stalled' | 'answered' | 'failed'

/** Receives all simulation events, synchronously and in order. All times are world times. */
export interface Observer {
  beforeInput?(node: SimNode, input: Input, now: number): void
  /** Called after an input is handled, before its effects are performed. */
  afterInput?(node: SimNode, input: Input, effects: readonly Effect[], now: number): void
  lifecycle?(node: SimNode, what: LifecycleStep, now: number): void
  packet?(from: SimNode, to: SimNode | undefined, fate: PacketFate, parts: readonly Part[], now: number): void
  stream?(from: SimNode, to: SimNode | undefined, fate: StreamFate, now: number): void
  /** Called when the run ends. */
  end?(now: number): void
}

/** Dispatches each event only to the observers that implement its callback. */
export class Observers implements Required<Observer> {
  readonly #by: Readonly<Record<keyof Observer, Observer[]>> = {
    beforeInput: [],
    afterInput: [],
    lifecycle: [],
    packet: [],
    stream: [],
    end: [],
  }

  add(observer: Observer): void {
    for (const name of Object.keys(this.#by) as (keyof Observer)[]) if (observer[name]) this.#by[name].push(observer)
  }

  beforeInput(node: SimNode, input: Input, now: number): void {
    for (const observer of this.#by.beforeInput) observer.beforeInput!(node, input, now)
  }

  afterInput(node: SimNode, input: Input, effects: readonly Effect[], now: number): void {
    for (const observer of this.#by.afterInput) observer.afterInput!(node, input, effects, now)
  }

  lifecycle(node: SimNode, what: LifecycleStep, now: number): void {
    for (const observer of this.#by.lifecycle) observer.lifecycle!(node, what, now)
  }

  packet(from: SimNode, to: SimNode | undefined, fate: PacketFate, parts: readonly Part[], now: number): void {
    for (const observer of this.#by.packet) observer.packet!(from, to, fate, parts, now)
  }

  stream(from: SimNode, to: SimNode | undefined, fate: StreamFate, now: number): void {
    for (const observer of this.#by.stream) observer.stream!(from, to, fate, now)
  }

  end(now: number): void {
    for (const observer of this.#by.end) observer.end!(now)
  }
}
