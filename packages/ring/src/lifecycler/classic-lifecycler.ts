/**
 * The lifecycler of dskit's ingesters: PENDING without tokens, JOINING while the tokens are observed, then ACTIVE, and
 * LEAVING before the entry is removed. It drives a {@link BasicLifecycler}, which writes the entry, through these
 * steps.
 */
import type { UnixMs } from '@hearsay/kv/contract'
import { RingError } from '../errors.ts'
import { InstanceState, stateName } from '../instances/instance-desc.ts'
import type { RingDesc } from '../instances/ring-desc.ts'
import {
  BasicLifecycler,
  type BasicLifecyclerOptions,
  type Lifecycler,
  type LifecyclerDeadline,
  type LifecyclerEffect,
  type LifecyclerInput,
  type LifecyclerPhase,
} from './lifecycler.ts'
import { type LifecyclerDelegate, someTokens } from './own-entry.ts'

/** Options of a {@link ClassicLifecycler}. Times are in milliseconds. */
export interface ClassicLifecyclerOptions extends Omit<BasicLifecyclerOptions, 'delegate'> {
  /** Wraps the built-in delegate with additional ones. Default: none. */
  readonly wrap?: ((next: LifecyclerDelegate) => LifecyclerDelegate) | undefined
  /** Tokens saved by the previous run. If there are enough, the instance becomes ACTIVE immediately. Default none. */
  readonly savedTokens?: Uint32Array | undefined
  /** How long the instance stays PENDING before it takes its tokens. Default 0. */
  readonly joinAfterMs?: number | undefined
}

/** Interval between checks that the preceding instance, named by `waitsFor`, has registered. */
const PREDECESSOR_POLL_MS = 1000
/** Maximum wait for the preceding instance to register. The instance then joins regardless. */
const PREDECESSOR_TIMEOUT_MS = 300_000

const { PENDING, JOINING, ACTIVE, LEAVING } = InstanceState

/** The state transitions that `set-state` allows. */
const allowedChanges: { readonly [from: number]: readonly number[] } = {
  [PENDING]: [JOINING, ACTIVE],
  [JOINING]: [PENDING, ACTIVE],
  [ACTIVE]: [LEAVING],
}

type Stage =
  /**
   * `activating`: the tokens were observed, and ACTIVE is being written. `settled`: the state changes only on request.
   */
  | { readonly name: 'starting' | 'claiming' | 'activating' | 'settled' }
  /** The instance is PENDING until it may register its tokens. */
  | { readonly name: 'pending'; readonly checkAt: number; readonly joinBy: number }

/**
 * The lifecycler of dskit's ingesters, as a state machine without I/O. The instance is PENDING without tokens, JOINING
 * while its tokens are observed, then ACTIVE, and LEAVING before its entry is removed.
 */
export class ClassicLifecycler implements Lifecycler {
  readonly #options: ClassicLifecyclerOptions
  readonly #basic: BasicLifecycler
  // Invariant: those of `#basic` hold for this machine too, although `#basic` emits `joined` for each of its
  // registrations.
  #stage: Stage = { name: 'starting' }

  constructor(options: ClassicLifecyclerOptions) {
    this.#options = options
    const delegate = registerAsBefore(options.savedTokens ?? new Uint32Array(0), options.tokenCount)
    this.#basic = new BasicLifecycler({
      ...options,
      delegate: options.wrap?.(delegate) ?? delegate,
      observePeriodMs: 0,
    })
  }

  get phase(): LifecyclerPhase {
    return this.#basic.phase
  }

  /** Handles one input. Throws {@link RingError} STATE_CHANGE_REFUSED for a transition that ingesters do not allow. */
  handle(input: LifecyclerInput, now: number, wallNow: UnixMs): readonly LifecyclerEffect[] {
    if (input.kind === 'set-state' && !allowedChanges[this.#basic.state]?.includes(input.state)) {
      const change = `${stateName(this.#basic.state)} -> ${stateName(input.state)}`
      throw new RingError('STATE_CHANGE_REFUSED', `changing instance state from ${change} is disallowed`)
    }
    if (input.kind === 'set-state' || input.kind === 'leave') this.#stage = { name: 'settled' }
    const stage = this.#stage
    const isDue = input.kind === 'deadline' && stage.name === 'pending' && stage.checkAt <= now
    const effects = isDue ? this.#check(input.ring, now, wallNow) : this.#basic.handle(input, now, wallNow)
    return effects.flatMap((effect) => this.#follow(effect, now, wallNow))
  }

  nextDeadline(): LifecyclerDeadline | undefined {
    const basic = this.#basic.nextDeadline()
    if (this.#stage.name !== 'pending' || this.#basic.isEditing) return basic
    const own: LifecyclerDeadline = { at: this.#stage.checkAt, reason: 'join' }
    return basic !== undefined && basic.at < own.at ? basic : own
  }

  /** Starts the next stage when the basic lifecycler completes one, and forwards all other effects. */
  #follow(effect: LifecyclerEffect, now: number, wallNow: UnixMs): readonly LifecyclerEffect[] {
    const { name } = this.#stage
    if (effect.kind === 'written' && name === 'activating' && effect.entry.state === ACTIVE) {
      this.#stage = { name: 'settled' }
      return [effect, { kind: 'joined' }]
    }
    if (effect.kind !== 'joined') return [effect]
    if (name === 'starting' && this.#basic.state === PENDING) {
      const { joinAfterMs = 0, generator } = this.#options
      const checkAt = now + joinAfterMs
      if (joinAfterMs <= 0 && generator.waitsFor === undefined) return this.#claim(now, wallNow)
      this.#stage = { name: 'pending', checkAt, joinBy: checkAt + PREDECESSOR_TIMEOUT_MS }
      return []
    }
    if (this.#basic.state === JOINING) {
      this.#stage = { name: 'activating' }
      return this.#basic.handle({ kind: 'set-state', state: ACTIVE }, now, wallNow)
    }
    this.#stage = { name: 'settled' }
    return [effect]
  }

  #check(ring: RingDesc, now: number, wallNow: UnixMs): readonly LifecyclerEffect[] {
    const stage = this.#stage
    if (stage.name !== 'pending') return []
    if (now >= stage.joinBy || this.#options.generator.waitsFor?.(ring) === undefined) return this.#claim(now, wallNow)
    this.#stage = { ...stage, checkAt: now + PREDECESSOR_POLL_MS }
    return []
  }

  #claim(now: number, wallNow: UnixMs): readonly LifecyclerEffect[] {
    this.#stage = { name: 'claiming' }
    const { observePeriodMs = 0 } = this.#options
    return this.#basic.claim(observePeriodMs > 0 ? JOINING : ACTIVE, observePeriodMs, now, wallNow)
  }
}

/** Creates the delegate that restores an ingester's state and tokens from its previous entry or its saved tokens. */
const registerAsBefore = (saved: Uint32Array, tokenCount: number): LifecyclerDelegate => ({
  stoppingState: LEAVING,
  register: ({ found, fillUp }) => {
    if (found === undefined) {
      const isComplete = saved.length > 0 && saved.length >= tokenCount
      return { state: isComplete ? ACTIVE : PENDING, tokens: someTokens(saved, tokenCount) }
    }
    // The configured token count may have changed since the previous run.
    if (found.state === LEAVING || found.state === ACTIVE)
      return { state: ACTIVE, tokens: someTokens(fillUp(found.tokens), tokenCount) }
    // Any other state means that the previous run had not finished joining, so the join restarts.
    return { state: PENDING, tokens: someTokens(found.tokens, tokenCount) }
  },
})
