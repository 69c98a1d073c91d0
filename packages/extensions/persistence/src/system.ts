/** The Node.js implementation of the disk and process interfaces. */
import { randomInt } from 'node:crypto'
import { constants, readFileSync, readlinkSync } from 'node:fs'
import { chmod, link, mkdir, open, readdir, readFile, rename, rm, stat } from 'node:fs/promises'
import { hostname } from 'node:os'
import { isAccessDenied, nodeClock } from '@hearsay/runtime/internal'
import type { Disk, PersistenceSystem, ProcessIdentity } from './host.ts'
import { windowsDisk } from './windows-disk.ts'

export const ownProcess = (): ProcessIdentity => ({
  pid: process.pid,
  host: hostname(),
  place: ownPlace() ?? UNKNOWN_PLACE,
  began: beginningOf(process.pid),
})

/**
 * Whether a process has certainly exited. Always false for a process in another pid namespace or on another machine.
 */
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

/** A placeholder for an unknown pid namespace, which never equals a result of {@link ownPlace}. */
const UNKNOWN_PLACE = ''

/**
 * Identifies the local pid namespace: by boot id and namespace on Linux, elsewhere by host name. Returns `undefined` if
 * unknown.
 */
function ownPlace(): string | undefined {
  try {
    return `${readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()} ${readlinkSync('/proc/self/ns/pid')}`
  } catch (error) {
    // On Linux, do not fall back to the host name if access is denied: containers can share it, and a live lock holder
    // would seem dead.
    return process.platform === 'linux' && isAccessDenied(error) ? undefined : hostname()
  }
}

/**
 * Returns a process's start time in clock ticks: field 22 of `proc_pid_stat(5)`. The command name before it may contain
 * any character.
 */
function beginningOf(pid: number): string | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19]
  } catch {
    return undefined
  }
}

/**
 * The permission model of Node.js disables `fsync`. A file that is opened with `O_SYNC` is as durable
 * without it.
 */
const openWithoutFsync: Disk['open'] = async (path, flags, mode) => {
  if (flags !== 'w') return open(path, flags, mode)
  const file = await open(path, constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC | constants.O_SYNC, mode)
  const sync = file.sync.bind(file)
  file.sync = () =>
    sync().catch((error: unknown) => {
      if (!isAccessDenied(error)) throw error
    })
  return file
}

const disk: Disk = {
  chmod,
  link,
  mkdir,
  open: 'permission' in process ? openWithoutFsync : open,
  readdir,
  readFile,
  rename,
  rm,
  stat,
}

export const nodeSystem: PersistenceSystem = {
  ...nodeClock,
  random: () => randomInt(2 ** 32) / 2 ** 32,
  disk: process.platform === 'win32' ? windowsDisk(disk, nodeClock) : disk,
  processes: { self: ownProcess, isSurelyDead },
}
