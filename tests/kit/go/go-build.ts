/** Builds the Go peers once: a binary is named by the hash of its sources and of the module file it is built with. */
import { execFileSync } from 'node:child_process'
import { createHash, randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'

const interop = join(import.meta.dirname, '../../programs/interop')

/** Build options of a Go program. */
export interface GoBuildOptions {
  /** The module file that pins the library's version. Default `go.mod`. */
  readonly modfile?: string
}

/**
 * Returns the path of a program in `tests/programs/interop/go`, building it if necessary. The build blocks the event
 * loop, so a suite that needs several builds calls this before it starts any member. Throws if Go is missing or the
 * build fails.
 */
export function goBinary(name: string, { modfile = 'go.mod' }: GoBuildOptions = {}): string {
  const binary = join(interop, 'bin', `${name}-${modfile.replace(/\.?mod$/, '')}-${fingerprint(name, modfile)}`)
  if (!existsSync(binary)) build(name, modfile, binary)
  return binary
}

/** Hashes a binary's inputs: its own sources, the shared sources and the module files. */
function fingerprint(name: string, modfile: string): string {
  const hash = createHash('sha256')
  const add = (folder: string, file: string): void => {
    hash.update(`${file}\0`).update(readFileSync(join(folder, file)))
  }
  for (const part of [name, 'lines']) {
    const folder = join(interop, 'go', part)
    for (const file of readdirSync(folder).sort()) if (file.endsWith('.go')) add(folder, file)
  }
  for (const file of [modfile, modfile.replace(/mod$/, 'sum')]) add(join(interop, 'go', name), file)
  return hash.digest('hex').slice(0, 16)
}

function build(name: string, modfile: string, binary: string): void {
  mkdirSync(join(interop, 'bin'), { recursive: true })
  // Another run may be building the same binary, so each writes a temporary file and renames it.
  const fresh = `${binary}.${randomUUID()}`
  try {
    execFileSync('go', ['build', `-modfile=${modfile}`, '-o', fresh, '.'], {
      cwd: join(interop, 'go', name),
      stdio: ['ignore', 'inherit', 'inherit'],
    })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT')
      throw new Error('the interop suites need Go 1.27 or newer on the PATH', { cause: error })
    throw error
  }
  renameSync(fresh, binary)
}
