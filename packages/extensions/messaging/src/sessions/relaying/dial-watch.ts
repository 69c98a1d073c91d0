/**
 * Distinguishes a broken link from a slow member. The operating system accepts connections even for a process that is
 * paused or overloaded.
 */
import type { MessagingSystem } from '../../system.ts'

/** A direct dial is classified when it fails, or when it has not completed after this time. */
export const JUDGE_DIAL_MS = 500

/**
 * - `blocked`: the dial was refused or reset, or the transport has not connected.
 * - `slow`: the transport has connected but the member has not replied, or the dial timed out while this process was
 *   paused.
 */
export type Verdict = 'blocked' | 'slow'

export class DialWatch {
  readonly #system: MessagingSystem
  /** The dials that have not yet been classified as blocked or slow, by member. */
  readonly #dials = new Map<string, Set<{ isEstablished: boolean; disarm(): void }>>()

  constructor(system: MessagingSystem) {
    this.#system = system
  }

  /**
   * Runs a dial, and calls `judged` at most once with its classification: never after the dial has succeeded, and
   * before it rejects.
   */
  async watch<T>(member: string, dial: () => Promise<T>, judged: (verdict: Verdict) => void): Promise<T> {
    const system = this.#system
    const dueAtMs = system.now() + JUDGE_DIAL_MS
    const dials = this.#dials.get(member) ?? new Set()
    const settle = (verdict?: Verdict): void => {
      if (!dials.delete(watched)) return
      if (dials.size === 0) this.#dials.delete(member)
      watched.disarm()
      if (verdict) judged(verdict)
    }
    // Defers the classification until after I/O, because timers run first and the connect event may still be pending.
    const judge = (): void => system.afterIo(() => settle(watched.isEstablished ? 'slow' : 'blocked'))
    const watched = { isEstablished: false, disarm: system.arm(JUDGE_DIAL_MS, judge) }
    this.#dials.set(member, dials.add(watched))
    try {
      return await dial()
    } catch (error) {
      // A late timer means that this process was paused and the dial timed out before the sockets were read, so it
      // counts as slow.
      settle(system.now() > dueAtMs + JUDGE_DIAL_MS / 2 ? 'slow' : 'blocked')
      throw error
    } finally {
      settle()
    }
  }

  /** Records that the transport has connected to a member. */
  established(member: string): void {
    for (const dial of this.#dials.get(member) ?? []) dial.isEstablished = true
  }

  close(): void {
    for (const dials of this.#dials.values()) {
      for (const { disarm } of dials) disarm()
      dials.clear()
    }
    this.#dials.clear()
  }
}
