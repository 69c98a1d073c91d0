/**
 * The event loop of a state machine that performs no I/O. The driver passes one input at a time to the machine,
 * performs the resulting effects in order before the next input, and sets a timer for the machine's next deadline.
 */
import type { Timers } from '../time/system.ts'

/**
 * The input for an expired deadline. The machine fires one due timer, and the driver then reads the next deadline.
 */
export interface DeadlineInput {
  readonly kind: 'deadline'
}

/** A state machine that turns inputs into effects. Time is in monotonic milliseconds. */
export interface StateMachine<Input, Effect> {
  handle(input: Input | DeadlineInput, now: number): readonly Effect[]
  /** Returns the next deadline, which changes only in response to an input. */
  nextDeadline(): { readonly at: number } | undefined
}

/** Performs the effects of a state machine. */
export interface EffectHandler<Effect> {
  /** Performs one effect. Any results are fed back to the machine as further inputs. */
  perform(effect: Effect): void
  /** Called after the last effect of each input. */
  afterEffects?(): void
}

const NEVER = Number.POSITIVE_INFINITY

const deadline: DeadlineInput = { kind: 'deadline' }

/** Runs a state machine: feeds it inputs, performs its effects and manages its timer. */
export class Driver<Input, Effect> {
  // The fields used for every input are declared first, so that they span few cache lines.
  protected readonly machine: StateMachine<Input, Effect>
  protected readonly handler: EffectHandler<Effect>
  protected readonly system: Timers
  #isRunning = false
  protected isStopped = false
  /** Whether expired deadlines are being submitted, during which no timer is set. */
  #isFiring = false
  /** The machine's next deadline, or `Infinity` if there is none. */
  protected nextAt = NEVER
  /** The time at which the timer fires, or `Infinity` if no timer is set. */
  #timerAt = NEVER
  /** Whether the timer was set when the previous one fired. */
  #isFollowUp = false
  #disarm: (() => void) | undefined
  /** The queued inputs. Allocated lazily, since most inputs are handled immediately. */
  #waiting: (Input | DeadlineInput)[] | undefined
  /** The callback shared by all timers, which avoids allocating a closure after nearly every input. */
  readonly #onTimer = (): void => this.wake()

  constructor(machine: StateMachine<Input, Effect>, handler: EffectHandler<Effect>, system: Timers) {
    this.machine = machine
    this.handler = handler
    this.system = system
  }

  /** Submits an input. An input submitted from within an effect is queued until the current input has been handled. */
  input(input: Input | DeadlineInput): void {
    if (this.isStopped) return
    if (this.#waiting) this.#waiting.push(input)
    else if (this.#isRunning || !this.mayTake(input)) this.#waiting = [input]
    else {
      this.#isRunning = true
      try {
        this.#take(input)
      } finally {
        this.#isRunning = false
      }
    }
    if (!this.#isRunning) this.takeWaiting()
  }

  /** Submits an input, performs its effects and returns them. Must not be called from within an effect. */
  handle(input: Input): readonly Effect[] {
    const effects = this.#take(input)
    this.#rearm()
    return effects
  }

  /** The timer callback. A system with its own timers may call it directly. */
  wake(): void {
    const lateMs = this.system.now() - this.#timerAt
    this.#disarm = undefined
    this.#timerAt = NEVER
    this.#isFiring = true
    this.fire(lateMs)
  }

  /** Discards queued inputs and cancels the timer. No callback runs afterwards. */
  stop(): void {
    this.isStopped = true
    this.#waiting = undefined
    this.#dropTimer()
  }

  protected get isIdle(): boolean {
    return this.#waiting === undefined
  }

  /** Returns whether the next input may be handled now. If not, the subclass must call `takeWaiting` later. */
  protected mayTake(_input: Input | DeadlineInput): boolean {
    return true
  }

  /** Called when the machine or one of an input's effects throws. */
  protected failed(error: unknown, _input: Input | DeadlineInput): void {
    throw error
  }

  /**
   * Submits every expired deadline, then calls `fired`. Expiry is checked against the clock, since timers may fire
   * early.
   */
  protected fire(_lateMs: number): void {
    try {
      while (this.nextAt <= this.system.now() && !this.isStopped) this.input(deadline)
    } finally {
      this.fired()
    }
  }

  /** Called when no expired deadlines remain. The timer covers later ones. */
  protected fired(): void {
    this.#isFiring = false
    this.#rearm()
    this.#isFollowUp = true
  }

  /** Handles the queued inputs, including any that are added in the meantime. */
  protected takeWaiting(): void {
    const waiting = this.#waiting
    if (waiting) {
      this.#isRunning = true
      let count = 0
      try {
        while (count < waiting.length && !this.isStopped && this.mayTake(waiting[count]!)) this.#take(waiting[count++]!)
      } finally {
        this.#isRunning = false
        waiting.splice(0, count)
        if (waiting.length === 0) this.#waiting = undefined
      }
    }
    this.#rearm()
  }

  #take(input: Input | DeadlineInput): readonly Effect[] {
    let effects: readonly Effect[] = []
    try {
      effects = this.machine.handle(input, this.system.now())
    } catch (error) {
      this.failed(error, input)
    } finally {
      this.nextAt = this.machine.nextDeadline()?.at ?? NEVER
    }
    for (const effect of effects) {
      // An earlier effect may have stopped the driver.
      if (this.isStopped) break
      try {
        this.handler.perform(effect)
      } catch (error) {
        this.failed(error, input)
      }
    }
    this.handler.afterEffects?.()
    return effects
  }

  /**
   * Ensures that the single timer fires no later than the next deadline. An earlier timer is kept, since a busy machine
   * postpones its deadline with nearly every input. Only a follow-up is moved, such as the timeout of an answered
   * probe, because it would wake an idle process for nothing.
   */
  #rearm(): void {
    if (this.isStopped || this.#isFiring || this.#isRunning) return
    const at = this.nextAt
    if (at === this.#timerAt) return
    // An overdue timer stays, so that its lateness is reported.
    if (at !== NEVER && at > this.#timerAt && !(this.#isFollowUp && this.system.now() < this.#timerAt)) return
    this.#isFollowUp = false
    this.#dropTimer()
    if (at === NEVER) return
    this.#timerAt = at
    this.#disarm = this.system.arm(Math.max(0, at - this.system.now()), this.#onTimer)
  }

  #dropTimer(): void {
    this.#disarm?.()
    this.#disarm = undefined
    this.#timerAt = NEVER
  }
}
