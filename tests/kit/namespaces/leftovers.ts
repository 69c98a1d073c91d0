/** Removes the namespaces of killed runs, identified by the process id in their names. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { run } from './tools.ts'

const place = '/run/netns'
const pattern = /^hearsay-(\d+)-(\d+)-/

/** Prefix of this process's namespace names: its pid and, because pids are reused, its start time. */
export function namespacePrefix(): string {
  return `hearsay-${process.pid}-${beganAt(process.pid)}-`
}

/** Removes the namespaces of exited processes, and kills anything still running in them, such as a paused member. */
export async function removeLeftovers(): Promise<void> {
  if (!existsSync(place)) return
  for (const name of readdirSync(place)) {
    const [, pid, began] = pattern.exec(name) ?? []
    if (pid === undefined || beganAt(Number(pid)) === began) continue
    // Another run may be removing the same namespace.
    const inside = await run('ip', ['netns', 'pids', name]).catch(() => '')
    for (const left of inside.split('\n').filter(Boolean)) end(Number(left))
    await run('ip', ['netns', 'delete', name]).catch(() => undefined)
  }
}

function end(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}

/** Returns a process's start time in clock ticks since boot, or undefined if the process does not exist. */
function beganAt(pid: number): string | undefined {
  try {
    // The second field, the name, may contain any character but ends at the last parenthesis. The start time is field
    // 22.
    return readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)?.split(' ')[19]
  } catch {
    return undefined
  }
}
