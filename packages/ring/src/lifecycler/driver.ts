/** Runs lifecyclers by applying their edits to a store and scheduling their deadlines on a timer. */
import type { UnixMs, ValueType } from '@hearsay/kv/contract'
import type { Disarm } from '@hearsay/runtime'
import type { DeadlineInput } from '@hearsay/runtime/internal'
import { causeOf, codeOf, Driver, detached, isInstance } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import type { RingStore } from '../options/ring-options.ts'
import type { RingSystem } from '../system.ts'

/** The inputs common to all lifecyclers. */
export type CommonInput<Ring> =
  | { readonly kind: 'deadline'; readonly ring: Ring }
  | { readonly kind: 'edited'; readonly ring: Ring }
  | { readonly kind: 'edit-failed'; readonly cause: unknown; readonly isFinal: boolean }

/** The effect common to all lifecyclers: an edit of the stored ring. */
export interface EditEffect<Ring> {
  readonly kind: 'edit'
  readonly edit: (ring: Ring) => Ring
}

/** Options of {@link driveLifecycler}. */
export interface DriverOptions<Ring, Input, Effect extends { readonly kind: string }> {
  readonly key: string
  readonly type: ValueType<Ring>
  readonly store: RingStore
  /**
   * Name of the entry that this lifecycler writes. A mirrored store needs it to tell that entry from those of other
   * programs.
   */
  readonly ownName?: string
  readonly system: RingSystem
  readonly machine: {
    handle(input: Input | CommonInput<Ring>, now: number, wallNow: UnixMs): readonly (Effect | EditEffect<Ring>)[]
    nextDeadline(): { readonly at: number } | undefined
  }
  /**
   * Adds the lifecycler's own tombstones to the ring that an edit receives, so that the edit can be dated after them.
   * `stored` returns the ring with all tombstones. It may be expensive, so call it only for a missing entry.
   */
  readonly withOwnTombstones: (ring: Ring, stored: () => Ring | undefined) => Ring
  /** Called with every effect except edits. */
  readonly onEffect: (effect: Exclude<Effect, { readonly kind: 'edit' }>) => void
  /** Whether a caller is waiting, in which case timers keep the process alive. Heartbeats alone do not. */
  readonly isAwaited: () => boolean
}

/** Runs a lifecycler, from the first input to `stop`. */
export function driveLifecycler<
  Ring,
  Input extends { readonly kind: string },
  Effect extends { readonly kind: string },
>({
  key,
  type,
  store,
  ownName,
  system,
  machine,
  withOwnTombstones,
  onEffect,
  isAwaited,
}: DriverOptions<Ring, Input, Effect>): Driver<Input | CommonInput<Ring>, Effect | EditEffect<Ring>> {
  const ring = (): Ring => store.get(key, type) ?? type.empty()
  const stored = (): Ring | undefined => {
    const entry = store.entry?.(key)
    return entry?.codecId === type.codecId ? (entry.state as Ring) : undefined
  }
  const change = async (edit: (ring: Ring) => Ring): Promise<void> => {
    let outcome: CommonInput<Ring>
    try {
      await store.update(key, type, (current) => edit(withOwnTombstones(current, stored)))
      if (ownName !== undefined) store.adopt?.(key, ownName)
      outcome = { kind: 'edited', ring: ring() }
    } catch (error) {
      const cause = codeOf(error) === 'STOPPED' ? storeClosed(key, error) : error
      outcome = { kind: 'edit-failed', cause, isFinal: isFinal(cause) }
    }
    driver.input(outcome)
  }
  let timer:
    | { readonly at: number; readonly fire: () => void; readonly isHeld: boolean; readonly disarm: Disarm }
    | undefined
  const arm = (at: number, fire: () => void): void => {
    const isHeld = isAwaited()
    const disarm = system.arm(
      at - system.now(),
      () => {
        timer = undefined
        fire()
      },
      isHeld,
    )
    timer = { at, fire, isHeld, disarm }
  }
  const disarm = (): void => {
    timer?.disarm()
    timer = undefined
  }
  const driver = new Driver<Input | CommonInput<Ring>, Effect | EditEffect<Ring>>(
    {
      handle: (input, now) =>
        machine.handle(isDeadline(input) ? { kind: 'deadline', ring: ring() } : input, now, system.wallNow()),
      nextDeadline: () => machine.nextDeadline(),
    },
    {
      perform: (effect) => {
        if (isEdit<Ring>(effect)) void detached(change, effect.edit)
        else onEffect(effect as Exclude<Effect, { kind: 'edit' }>)
      },
      // Re-arms the timer when a caller starts or stops waiting, so that it keeps the process alive only during the
      // wait.
      afterEffects: () => {
        if (timer === undefined || timer.isHeld === isAwaited()) return
        const { at, fire } = timer
        disarm()
        arm(at, fire)
      },
    },
    {
      now: () => system.now(),
      arm: (delayMs, fire) => {
        arm(system.now() + delayMs, fire)
        return disarm
      },
    },
  )
  return driver
}

/**
 * Returns the advice appended to a failed join's message. A failure without a `cause` means that every write lost to a
 * newer entry.
 */
export const joinAdvice = (cause: unknown): string =>
  cause === undefined
    ? ": the ring keeps another entry or tombstone with this id, probably dated ahead of this host's clock. Correct the clock if it is behind; otherwise wait until it has passed that date, or use another instance id"
    : ''

const isDeadline = (input: { readonly kind: string }): input is DeadlineInput => input.kind === 'deadline'

const isEdit = <Ring>(effect: { readonly kind: string }): effect is EditEffect<Ring> => effect.kind === 'edit'

const storeClosed = (key: string, cause: unknown): RingError =>
  new RingError('CLOSED', `the store that holds ring ${key} was closed`, { cause })

/** Store error codes which mean that the key can never hold the ring. */
const finalCodes: readonly unknown[] = ['CODEC_MISMATCH', 'COPY_INCOMPATIBLE', 'KEY_EMPTY', 'KEY_INVALID']

/** Whether an error is not retryable. Follows `cause`, because stores wrap errors thrown by an edit. */
const isFinal = (error: unknown): boolean =>
  isInstance(error, RingError) ||
  finalCodes.includes(codeOf(error)) ||
  (isInstance(error, Error) && isFinal(causeOf(error)))
