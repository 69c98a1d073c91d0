/** The disk and the processes of the real host. */
import { randomInt } from 'node:crypto'
import { readFileSync, readlinkSync } from 'node:fs'
import { mkdir, open, readdir, readFile, rename, rm, stat } from 'node:fs/promises'
import { hostname } from 'node:os'
import { nodeClock } from '@hearsay/runtime'
import type { PersistenceSystem, ProcessIdentity } from './host.ts'

export const ownProcess = (): ProcessIdentity => ({
  pid: process.pid,
  host: hostname(),
  place: ownPlace(),
  began: beginningOf(process.pid),
})

/** Whether a process has certainly ended. Of one in another place nothing is known. */
export function isSurelyDead({ pid, place, began }: ProcessIdentity): boolean {
  if (place !== ownPlace()) return false
  try {
    process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH'
  }
  const now = beginningOf(pid)
  return began !== undefined && now !== undefined && now !== began
}

/** On Linux, the boot of the machine and the namespace of process numbers; elsewhere the machine. */
function ownPlace(): string {
  try {
    return `${readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()} ${readlinkSync('/proc/self/ns/pid')}`
  } catch {
    return hostname()
  }
}

/** The clock ticks at which a process began: field 22 of `proc_pid_stat(5)`. The name before it may contain anything. */
function beginningOf(pid: number): string | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19]
  } catch {
    return undefined
  }
}

export const nodeSystem: PersistenceSystem = {
  ...nodeClock,
  random: () => randomInt(2 ** 32) / 2 ** 32,
  disk: { mkdir, open, readdir, readFile, rename, rm, stat },
  processes: { self: ownProcess, isSurelyDead },
}
