// Lists the changesets that no version has taken yet.

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'

/** @returns {string[]} */
export function pendingChangesets() {
  // In prerelease mode, applied changesets stay in the folder, and this file lists them.
  const prerelease = join(root, '.changeset/pre.json')
  const applied = existsSync(prerelease) ? JSON.parse(readFileSync(prerelease, 'utf8')).changesets : []
  return readdirSync(join(root, '.changeset')).filter(
    (file) => file.endsWith('.md') && file !== 'README.md' && !applied.includes(file.slice(0, -'.md'.length)),
  )
}
