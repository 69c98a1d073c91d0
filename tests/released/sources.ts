/** The sources of the commits that count as released, taken from git history. */
import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'

export const RELEASED_COMMITS = {
  /** Its store knows only gossip and push/pull. */
  '607bccd': '607bccd5b768d54b121f6f24224adbcb5568111c',
  /** Its store has connections, and does not relay. */
  '46ded5b': '46ded5b2b92dfbd1f6f189794861f3cef09470cc',
} as const

export type Release = keyof typeof RELEASED_COMMITS

/** The root of the checkout. Asked of git, since this module also runs bundled in other folders. */
export const checkoutRoot = (): string =>
  execFileSync('git', ['rev-parse', '--show-toplevel'], { cwd: import.meta.dirname, encoding: 'utf8' }).trim()

export const git = (...args: readonly string[]): Buffer =>
  execFileSync('git', args, { cwd: checkoutRoot(), maxBuffer: 256 * 1024 * 1024 })

/** A folder from which `@hearsay/...` resolves to the sources of a commit. */
export function packagesAt(commit: string): string {
  const folder = join(checkoutRoot(), 'tests', 'interop', 'bin', `released-${commit.slice(0, 12)}`)
  if (!existsSync(folder))
    intoPlace(folder, (fresh) => {
      const packages = join(fresh, 'node_modules', '@hearsay')
      mkdirSync(packages, { recursive: true })
      for (const tree of [['--prefix=node/', `${commit}:apps/node`], [`${commit}:packages`]])
        execFileSync('tar', ['-x', '-C', packages], { input: git('archive', ...tree) })
    })
  return folder
}

/** Makes a file or folder atomically. Another run may be making the same: each has its own, and either may take the name. */
export function intoPlace(path: string, make: (fresh: string) => void): void {
  mkdirSync(dirname(path), { recursive: true })
  const fresh = `${path}.${randomUUID()}`
  make(fresh)
  try {
    renameSync(fresh, path)
  } catch (error) {
    rmSync(fresh, { recursive: true, force: true })
    if (!existsSync(path)) throw error
  }
}
