import { lstatSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** Windows allows symbolic links only for administrators and in Developer Mode. */
export const hasSymlinks = process.platform !== 'win32' || canCreateSymlink()

function canCreateSymlink(): boolean {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-'))
  try {
    symlinkSync('target', join(folder, 'link'))
    return lstatSync(join(folder, 'link')).isSymbolicLink()
  } catch {
    return false
  } finally {
    rmSync(folder, { recursive: true })
  }
}
