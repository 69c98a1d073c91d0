/** The driver's part in the copies of a move: it starts each target's copies, and watches them until they end. */
import { codeOf } from '@hearsay/runtime/internal'
import { Outdated, type RingLink } from './link.ts'
import { blockingCountOf, type Placement, quorumOf } from './placement.ts'
import { copiesOf, missingTargets } from './plan.ts'
import type { Progress, PullState } from './protocol.ts'

/** Pause after a target has not responded. */
const RETRY_MS = 250
/** How long a move waits for further targets to stall before it decides whether it can do without them. */
const STALLS_TOGETHER_MS = 1000
/** How long a move retries a hook that throws. A leave then does without the target, or retries for longer. */
const BRIEF_FAILURE_MS = 5000
const MAX_FAILURE_MS = 10_000
/** Maximum number of attempts of one target. Each may copy some items again, which looks like progress. */
const MAX_FAILURES = 40

/** The move cannot go on without these instances. */
export class Blocked extends Error {
  readonly missing: readonly string[]

  constructor(missing: readonly string[]) {
    super()
    this.missing = [...new Set(missing)].sort()
  }
}

export interface Driver {
  readonly signal: AbortSignal | undefined
  assertMayGoOn(): void
  onProgress(): void
  onStall(stalled: NonNullable<PullState['stalled']>): void
  /** Returns the error for a hook that has thrown. */
  failure(reason: string): Error
}

/**
 * Resolves with the instances that should have copied keys, and are stopped, empty or stalled. They refill later.
 * Rejects with {@link Blocked}, {@link Outdated} or an error of the driver.
 */
export async function superviseCopies(link: RingLink, placement: Placement, driver: Driver): Promise<string[]> {
  const move = placement.layout.move!
  const absent: string[] = []
  const progress = new Map<string, Progress>()
  /** Since when each target's own hook has been reported as stalled. */
  const stalledSince = new Map<string, number>()
  const failingSince = new Map<string, number>()

  function isDispensable(id: string): boolean {
    const now = link.host.system.now()
    if (now - stalledSince.getOrInsert(id, now) < STALLS_TOGETHER_MS || move.kind !== 'leave') return false
    return canDoWithout(stalledSince)
  }

  function canDoWithout(targets: ReadonlyMap<string, number>): boolean {
    // An instance that is given up counts in no quorum. That is worth it only if several could end with their data.
    const neededOf = move.companions ? blockingCountOf : quorumOf
    return missingTargets(placement, [...absent, ...targets.keys()], neededOf).length === 0
  }

  function record(id: string, status: Progress): void {
    progress.set(id, status)
    const sum = (name: keyof Progress): number => progress.values().reduce((all, each) => all + (each[name] ?? 0), 0)
    const total = { items: sum('items'), bytes: sum('bytes'), share: sum('share') / progress.size }
    if (link.driving.has(move.run)) link.driving.set(move.run, total)
  }

  /** Resolves with true when an instance has made its copies, and with false if it cannot. */
  async function pull(id: string, args: { readonly absent: readonly string[] }): Promise<boolean> {
    // A companion gets its error from a move of its own.
    const isCompanion = move.kind === 'join' && id !== move.id
    let failureCount = 0
    for (;;) {
      if (link.layout !== placement.layout || !link.driving.has(move.run)) throw new Outdated()
      driver.assertMayGoOn()
      // Such a member refuses the layout, so its calls would fail until the move ends.
      if (move.companions && !link.host.knowsCompanions()) throw new Blocked([])
      const status = await link.call(id, 'pull', args, placement.layout).catch((error: unknown) => {
        if (error instanceof Outdated) throw error
        // One that cannot save its record refills later, like one that is stopped.
        return codeOf(error) === 'INSTANCE_UNREACHABLE' || codeOf(error) === 'HANDLER_FAILED' ? 'stopped' : 'silent'
      })
      if (status === 'stopped') return false
      if (status === 'silent') {
        await link.pause(RETRY_MS, driver.signal)
        continue
      }
      if (status.isInHook || status.bytes > progress.get(id)!.bytes) driver.onProgress()
      if (status.bytes > progress.get(id)!.bytes) failingSince.delete(id)
      record(id, status.outcome === 'done' ? { ...status, share: 1 } : status)
      if (status.stalled?.instance !== id) stalledSince.delete(id)
      else if (isCompanion || isDispensable(id)) return false // mutant: stalled-target
      if (status.stalled) driver.onStall(status.stalled)
      if (status.outcome === 'blocked') throw new Blocked(status.missing)
      if (status.outcome === 'failed' && !isCompanion) {
        // The process that has the data may be about to exit, so a move outlasts a brief failure.
        const { system } = link.host
        const failingMs = system.now() - failingSince.getOrInsert(id, system.now())
        const isOften = ++failureCount >= MAX_FAILURES
        const isLasting = failingMs >= BRIEF_FAILURE_MS || isOften
        if (isLasting && move.kind === 'leave' && status.isOfWrite && canDoWithout(failingSince)) return false
        if (isLasting && (move.kind !== 'leave' || failingMs >= MAX_FAILURE_MS || isOften))
          throw driver.failure(status.reason)
        await link.pause(RETRY_MS, driver.signal)
        continue
      }
      if (status.outcome !== 'running') return status.outcome === 'done'
    }
  }

  for (;;) {
    const missing = missingTargets(placement, absent)
    if (missing.length > 0 && !move.acceptsLoss) throw new Blocked(missing)
    const all = new Set(copiesOf(placement, absent).map(({ target }) => target))
    const targets = [...all].filter((id) => !absent.includes(id))
    for (const id of targets) progress.getOrInsert(id, { items: 0, bytes: 0 })
    const args = { absent: [...absent] }
    const results = await Promise.all(targets.map((id) => pull(id, args)))
    if (results.every(Boolean)) return absent
    absent.push(...targets.filter((_, at) => !results[at]))
    if (move.kind === 'join' || move.kind === 'refill') throw new Blocked(absent)
  }
}
