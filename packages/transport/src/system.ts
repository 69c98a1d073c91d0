/** Timers for the memory network and the contract tests. */
import { detached } from '@hearsay/runtime/internal'

/** Calls `run` asynchronously after `delayMs`. Returns a function that cancels the call. */
export type Schedule = (delayMs: number, run: () => void) => () => void

/** Maximum timeout. Node.js fires longer timers immediately. */
export const MAX_TIMEOUT_MS = 2 ** 31 - 1

/** {@link Schedule} with real timers. */
export const realSchedule: Schedule = (delayMs, run) => {
  if (delayMs <= 0) {
    const immediate = detached(() => setImmediate(run))
    return () => clearImmediate(immediate)
  }
  if (delayMs > MAX_TIMEOUT_MS) return () => {}
  const timer = detached(() => setTimeout(run, delayMs))
  return () => clearTimeout(timer)
}

/** Turns of the event loop that a TCP and a TLS handshake need together, however fast the peer is. */
const HANDSHAKE_TURNS = 4

/**
 * A {@link Schedule} for timeouts of sockets: it waits `delayMs`, and then a few more turns of the event loop. Those take no time in a
 * healthy process. In one with slow turns they keep its own slowness from being taken for that of the peer.
 */
export const socketTimeout: Schedule = (delayMs, run) => {
  let turnsLeft = HANDSHAKE_TURNS
  const nextTurn = (): void => {
    if (turnsLeft-- === 0) run()
    else cancel = realSchedule(0, nextTurn)
  }
  let cancel = realSchedule(delayMs, nextTurn)
  return () => cancel()
}
