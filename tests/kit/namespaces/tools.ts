/** System requirements of the chaos suite: root, `ip` and `nft`. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { requirePrograms } from '../processes/debian-packages.mjs'

const execute = promisify(execFile)

/** Packages that hold the programs, for a machine that has apt. */
const packages = { ip: 'iproute2', nft: 'nftables' } as const

/**
 * Ensures that namespaces and packet filters can be created, and installs missing tools. Throws with instructions
 * otherwise, because the suite would pass vacuously without faults.
 */
export function requireTools(): void {
  if (process.platform !== 'linux') throw new Error('the chaos suite needs Linux: network namespaces and nftables')
  if (process.getuid?.() !== 0) throw new Error('the chaos suite needs root: it makes network namespaces and filters')
  requirePrograms(packages)
}

/** Runs a program to completion and returns its output. Rejects with its error output on failure. */
export async function run(program: string, args: readonly string[], input = ''): Promise<string> {
  const running = execute(program, args, { maxBuffer: 16 * 1024 * 1024 })
  // Ignores write errors: a program that exits before reading its input reports the failure in its exit status.
  running.child.stdin?.on('error', () => {}).end(input)
  const { stdout } = await running
  return stdout
}
