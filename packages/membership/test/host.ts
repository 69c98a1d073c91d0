/** A host whose clock, event loop and socket buffer are plain variables, and a machine that follows a script. */
import type { System } from '@hearsay/runtime'
import type { PacketMessage } from '@hearsay/wire'
import { type DrivenMachine, type DriverWatcher, MembershipDriver, type MembershipHost } from '../src/io/driver.ts'
import type { Deadline, DeadlineReason } from '../src/table/deadlines.ts'
import type { Effect, Input } from '../src/types/inputs-effects.ts'

/** A fake process with a clock, an event loop, and a socket buffer of unread input. */
export class Host implements Pick<System, 'now' | 'arm' | 'afterIo'> {
  nowMs = 0
  /** Input that has arrived but is unread. Each event loop turn reads one item. */
  readonly unread: (() => void)[] = []
  readonly #timers = new Set<{ readonly at: number; readonly callback: () => void }>()
  readonly #immediates: (() => void)[] = []

  now(): number {
    return this.nowMs
  }

  arm(delayMs: number, callback: () => void): () => void {
    const timer = { at: this.nowMs + delayMs, callback }
    this.#timers.add(timer)
    return () => void this.#timers.delete(timer)
  }

  afterIo(callback: () => void): void {
    this.#immediates.push(callback)
  }

  get armedFor(): number[] {
    return [...this.#timers].map((timer) => timer.at)
  }

  /** Runs one event loop turn in Node.js order: timers, then I/O, then `afterIo` callbacks. */
  round(earlyMs = 0): void {
    for (const timer of [...this.#timers]) {
      if (timer.at - earlyMs > this.nowMs || !this.#timers.delete(timer)) continue
      timer.callback()
    }
    this.unread.shift()?.()
    for (const callback of this.#immediates.splice(0)) callback()
  }

  /** Runs event loop turns until nothing is left to do at the current time. */
  rounds(limit = 100): number {
    let count = 0
    const idle = (): boolean =>
      this.unread.length === 0 &&
      this.#immediates.length === 0 &&
      [...this.#timers].every((timer) => timer.at > this.nowMs)
    while (!idle() && count < limit) {
      this.round()
      count++
    }
    return count
  }
}

export const health = (score: number): Effect => ({ kind: 'health', score })
export const packet = (...messages: PacketMessage[]): Input => ({ kind: 'packet', from: '10.0.0.2:7946', messages })

/** A fake state machine that returns scripted effects and records its inputs. */
export class Script implements DrivenMachine {
  readonly heard: Input[] = []
  deadlines: Deadline[] = []
  answer: (input: Input) => readonly Effect[] = () => []

  handle(input: Input, now: number): readonly Effect[] {
    this.heard.push(input)
    if (input.kind === 'deadline' && (this.deadlines[0]?.at ?? Number.POSITIVE_INFINITY) <= now) this.deadlines.shift()
    return this.answer(input)
  }

  nextDeadline(): Deadline | undefined {
    return this.deadlines[0]
  }

  kinds(): string[] {
    return this.heard.map((input) => input.kind)
  }
}

export class ScriptedEffects implements MembershipHost {
  activity = 0
  receivedBytes = 0
  hasBacklog = false
  perform: (effect: Effect) => void = () => {}
}

/** Creates a driver with a fake host and a scripted machine. */
export function scripted(deadlines: [number, DeadlineReason][] = [], probeTimeoutMs = 400, watcher?: DriverWatcher) {
  const host = new Host()
  const machine = new Script()
  machine.deadlines = deadlines.map(([at, reason]) => ({ at, reason }))
  const effects = new ScriptedEffects()
  const driver = new MembershipDriver(machine, effects, host, probeTimeoutMs, watcher)
  /** Queues an inbound input, which counts as activity once it is read. */
  const arrive = (input: Input): void => {
    host.unread.push(() => {
      effects.activity++
      driver.input(input)
    })
  }
  return { host, machine, effects, driver, arrive }
}
