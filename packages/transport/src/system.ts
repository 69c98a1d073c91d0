/** The timers, scheduler statistics and lazily loaded modules of Node.js. */
import { readFileSync } from 'node:fs'
import { detached } from '@hearsay/runtime/internal'

/** Loads `node:tls` on first use. An import would also read the root certificates, in every process. */
export const nodeTls = (): typeof import('node:tls') => process.getBuiltinModule('node:tls')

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

/** Returns the total time that this thread has waited for a CPU, or 0 where it cannot be read, as outside Linux. */
export function cpuWaitMs(): number {
  try {
    const [, waitNs] = readFileSync('/proc/thread-self/schedstat', 'utf8').split(' ')
    return Number(waitNs) / 1e6 || 0
  } catch {
    return 0
  }
}

/** Minimum number of event loop turns that the TCP and TLS handshakes need together, even with an instant peer. */
const HANDSHAKE_TURNS = 4

/**
 * A {@link Schedule} for socket timeouts, which waits `delayMs` and then a few more event loop turns. In a healthy
 * process, those turns add no noticeable delay. In an overloaded one, they prevent local event loop lag from being
 * blamed on the peer.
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
