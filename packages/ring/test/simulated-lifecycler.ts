/** Runs a lifecycler against a simulated clock and a ring with the real merge rules. */

import { type InstanceDesc, InstanceState, stateName } from '../src/instances/instance-desc.ts'
import { ringDesc } from '../src/instances/merge-and-tombstones.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { ClassicLifecycler, type ClassicLifecyclerOptions } from '../src/lifecycler/classic-lifecycler.ts'
import {
  BasicLifecycler,
  type BasicLifecyclerOptions,
  type Lifecycler,
  type LifecyclerEffect,
  type LifecyclerInput,
} from '../src/lifecycler/lifecycler.ts'
import { instanceRegister, type LifecyclerDelegate, leaveOnStopping } from '../src/lifecycler/own-entry.ts'
import { randomTokens } from '../src/tokens/tokens.ts'
import { at } from './rings.ts'

type ReportedEffect = Exclude<LifecyclerEffect, { kind: 'edit' | 'written' | 'leaving' }>

/**
 * A lifecycler harness. `reported` records the reported effects, and `written` records the stored entry after each
 * edit.
 */
export class SimulatedLifecycler {
  readonly machine: Lifecycler
  readonly reported: ReportedEffect[] = []
  readonly written: { state: string; tokens: number; timestamp: number; registered: number }[] = []
  /** The stored ring, including tombstones. */
  ring = RingDesc.empty
  /** The simulated time in seconds. */
  time = 1000
  /** Offset of the wall clock from `time`. */
  wallAhead = 0
  isStoreBroken = false
  /** The earliest time at which `leaving` is answered with `handed-over`. */
  handsOverAt = 0
  edits = 0

  constructor(machine: Lifecycler) {
    this.machine = machine
  }

  /** Creates a basic lifecycler that registers as ACTIVE with four tokens and advertises LEAVING when it leaves. */
  static basic(
    { state = InstanceState.ACTIVE, ...options }: Partial<BasicLifecyclerOptions> & { state?: number } = {},
    wrap: (next: LifecyclerDelegate) => LifecyclerDelegate = (next) => next,
  ): SimulatedLifecycler {
    const delegate = leaveOnStopping(wrap(instanceRegister(state)))
    return new SimulatedLifecycler(new BasicLifecycler({ ...usual(), delegate, ...options }))
  }

  /** Creates a classic lifecycler. */
  static classic(options: Partial<ClassicLifecyclerOptions> = {}): SimulatedLifecycler {
    return new SimulatedLifecycler(new ClassicLifecycler({ ...usual(), ...options }))
  }

  send(input: LifecyclerInput | { kind: 'deadline' }): void {
    const heard = input.kind === 'deadline' ? { kind: input.kind, ring: this.visible } : input
    for (const effect of this.machine.handle(heard, this.time * 1000, this.wallNow)) {
      if (effect.kind === 'edit') this.#edit(effect.edit)
      else if (effect.kind === 'leaving') {
        if (this.handsOverAt <= this.time) this.send({ kind: 'handed-over' })
      } else if (effect.kind === 'written') {
        const { state, tokens, timestamp, registeredTimestamp } = effect.entry
        this.written.push({
          state: stateName(state),
          tokens: tokens.length,
          timestamp: Number(timestamp),
          registered: Number(registeredTimestamp),
        })
      } else this.reported.push(effect)
    }
  }

  /** Advances time, firing each deadline on the way. */
  pass(seconds: number): void {
    const end = this.time + seconds
    for (;;) {
      const deadline = this.machine.nextDeadline()
      if (deadline === undefined || deadline.at > end * 1000) break
      this.time = Math.max(this.time, deadline.at / 1000)
      this.send({ kind: 'deadline' })
    }
    this.time = end
  }

  get wallNow() {
    return at(this.time + this.wallAhead)
  }

  /** The ring without tombstones, as the store exposes it. */
  get visible(): RingDesc {
    return ringDesc.dropTombstones(this.ring, undefined).state
  }

  get me(): InstanceDesc | undefined {
    return this.ring.get('me')
  }

  get kinds(): string[] {
    return this.reported.map(({ kind }) => kind)
  }

  #edit(edit: (ring: RingDesc) => RingDesc): void {
    this.edits++
    if (this.isStoreBroken) {
      this.send({ kind: 'edit-failed', cause: new Error('broken'), isFinal: false })
      return
    }
    // The edit runs twice, as it would after a write conflict, and must tolerate that.
    edit(this.visible)
    this.ring = ringDesc.replace(this.ring, edit(this.visible), this.wallNow).state
    this.send({ kind: 'edited', ring: this.visible })
  }
}

function usual() {
  let seed = 7
  const random = (): number => {
    seed = (seed * 48271) % 0x7fff_ffff
    return seed / 0x7fff_ffff
  }
  return {
    instance: { id: 'me', address: 'me:1', zone: 'z' },
    tokenCount: 4,
    generator: randomTokens(random),
    heartbeatPeriodMs: 15_000,
  }
}
