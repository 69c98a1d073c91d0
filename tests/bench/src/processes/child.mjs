// Starts child processes that speak a line-based request/response protocol.

import { spawn, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { requirePrograms } from '@hearsay/test-kit/processes/debian-packages.mjs'

/**
 * Starts a child, pinned to `core` if given. `ask(line)` resolves with the response, and `stop()` when the process has
 * exited.
 */
export function startChild(file, args, { env = {}, core } = {}) {
  const [command, ...rest] = core === undefined ? [file, ...args] : ['taskset', '-c', `${core}`, file, ...args]
  const child = spawn(command, rest, { stdio: ['pipe', 'pipe', 'inherit'], env: { ...process.env, ...env } })
  const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const exited = new Promise((resolve) => child.once('close', resolve))
  return {
    pid: child.pid,
    async ask(line) {
      child.stdin.write(`${line}\n`)
      const { value, done } = await answers.next()
      // A failing Go test prints its verdict before it exits.
      if (done || /^(---|FAIL|ok)/.test(value)) throw new Error(`${file} gave up on: ${line.slice(0, 100)}`)
      return value
    },
    stop() {
      child.stdin.end()
      return exited
    },
  }
}

/** Starts a process in a network namespace that has nothing but a loopback device. */
export function startInOwnNetwork(file, args) {
  requirePrograms({ ip: 'iproute2' })
  const flags = process.getuid() === 0 ? ['--net'] : ['--net', '--map-root-user']
  return startChild('unshare', [...flags, 'sh', '-c', 'ip link set lo up && exec "$0" "$@"', file, ...args])
}

/**
 * Returns two available cores, one for the measured process and one for the load generator, or none if two cannot be
 * pinned.
 */
export function twoCores() {
  try {
    const [, list] = /^Cpus_allowed_list:\s*(.*)$/m.exec(readFileSync('/proc/self/status', 'utf8'))
    const cores = list.split(',').flatMap((range) => {
      const [first, last = first] = range.split('-').map(Number)
      return Array.from({ length: last - first + 1 }, (_, index) => first + index)
    })
    const pinned = cores.length > 1 && spawnSync('taskset', ['-c', `${cores[0]}`, 'true']).status === 0
    return pinned ? cores.slice(0, 2) : []
  } catch {
    return []
  }
}
