/** Reports the daemon's state to systemd. */
import { spawn } from 'node:child_process'
import { isAccessDenied, messageOf, permissionRemedy } from '@hearsay/runtime/internal'

/** Sends `READY=1`, `STOPPING=1` or `STATUS=…` to the service manager, as sd_notify(3) does. */
export type Notify = (...states: readonly string[]) => void

/**
 * Returns a notifier for the service manager at `NOTIFY_SOCKET`, or `undefined` if the variable is unset. It spawns
 * systemd-notify, because Node.js has no Unix datagram sockets. `complain` is called for the first failure only.
 */
export function serviceManager(socket: string | undefined, complain: (sentence: string) => void): Notify | undefined {
  if (!socket) return undefined
  let hasReported = false
  const failed = (why: string) => {
    if (!hasReported)
      complain(`cannot report the service state to systemd, which may stop the service: systemd-notify ${why}`)
    hasReported = true
  }
  return (...states) => {
    try {
      const child = spawn('systemd-notify', [...states], { stdio: 'ignore' })
      child.on('error', ({ message }) => failed(`cannot be run (${message}); install it, or use Type=exec`))
      child.on(
        'exit',
        (status) => status === 0 || failed(`exited with status ${status}; check that the unit sets NotifyAccess=all`),
      )
    } catch (error) {
      const reason = isAccessDenied(error) ? permissionRemedy('--allow-child-process') : messageOf(error)
      failed(`cannot be run: ${reason}, or use Type=exec`)
    }
  }
}
