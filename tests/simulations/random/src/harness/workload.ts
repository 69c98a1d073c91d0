/** The base of the applications that simulated processes run: periodic traffic, on the process's own timers. */
import type { HostProcess } from '@hearsay/simulator'
import { pick } from './pick.ts'

export abstract class Workload {
  readonly process: HostProcess
  #stopTicking: (() => void) | undefined

  constructor(process: HostProcess) {
    this.process = process
  }

  /** Generates traffic until {@link rest}. */
  work(): void {
    this.rest()
    this.#stopTicking = this.process.options.system.arm(this.nextTickMs(), () => {
      this.work()
      this.tick()
    })
  }

  rest(): void {
    this.#stopTicking?.()
  }

  /** Returns the delay before the next tick. */
  protected abstract nextTickMs(): number

  /** Makes the calls of one tick. */
  protected abstract tick(): void

  protected random(): number {
    return this.process.options.system.random()
  }

  protected pick<Item>(items: readonly Item[]): Item {
    return pick(() => this.random(), items)
  }
}
