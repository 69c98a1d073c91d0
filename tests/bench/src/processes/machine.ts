/** The clock and the network counter that the processes of a benchmark share. */
import { readFileSync } from 'node:fs'

/** Milliseconds on the monotonic clock, which is the same for all processes of a machine. */
export const now = (): number => Number(process.hrtime.bigint()) / 1e6

/**
 * Bytes that the loopback device of this network namespace has carried. Each packet counts once, with its IP headers.
 */
export function loopbackBytes(): number {
  const [, counts] = /^\s*lo:\s*(.*)$/m.exec(readFileSync('/proc/self/net/dev', 'utf8'))!
  return Number(counts!.trim().split(/\s+/)[0])
}

/** User plus system CPU time of this process, in milliseconds. */
export function cpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}
