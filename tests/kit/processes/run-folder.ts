/**
 * One folder for all temporary files of a run. The processes of the tests are ended from outside, and cannot remove
 * theirs.
 */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** Vitest calls this before the first test, and what it returns after the last one. */
export default function setup(): () => void {
  const parent = tmpdir()
  const folder = mkdtempSync(join(parent, 'hearsay-leases-'))
  // Some servers run as another user.
  chmodSync(folder, 0o755)
  process.env.TMPDIR = folder
  return () => {
    process.env.TMPDIR = parent
    rmSync(folder, { recursive: true, force: true })
  }
}
