/** Passes the join rounds that the state machine requests to whoever knows the seed providers. */
import type { Effect, Input, JoinRound, RoundPlan } from '../contract/inputs-effects.ts'

/** Performs the rounds of one plan. */
export interface RoundRunner {
  isJoined(): boolean
  /** `postponed`: the round does not count as a retry. `stopped`: no further round is wanted. */
  run(round: JoinRound): Promise<'done' | 'postponed' | 'stopped'>
  /** Called once, if the plan's retries have ended without a join. */
  failed(retries: number): void
}

export class RoundRunners {
  readonly #runners: RoundRunner[] = []
  /** Invariant: empty once `#send` is set. */
  readonly #early: Input[] = []
  #send: ((input: Input) => void) | undefined

  /** Called when the state machine has started. */
  open(send: (input: Input) => void): void {
    this.#send = send
    for (const input of this.#early.splice(0)) send(input)
  }

  add(plan: RoundPlan, runner: RoundRunner): void {
    const id = this.#runners.push(runner) - 1
    const input: Input = { kind: 'plan-rounds', id, plan, isJoined: runner.isJoined() }
    if (this.#send) this.#send(input)
    else this.#early.push(input)
  }

  /** Reports the start of a round over the seeds, whether or not the state machine requested it. */
  began(): void {
    this.#send?.({ kind: 'round-began' })
  }

  perform(effect: Extract<Effect, { kind: 'join-round' | 'join-failed' }>): void {
    const { id } = effect
    const runner = this.#runners[id]!
    if (effect.kind === 'join-failed') return runner.failed(effect.retries)
    void runner.run(effect.round).then((end) => {
      if (end !== 'stopped')
        this.#send!({ kind: 'round-ended', id, isJoined: runner.isJoined(), isPostponed: end === 'postponed' })
    })
  }
}
