// Lists the changesets that no version has taken yet.

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'

/** Whether Changesets is in prerelease mode. After `changeset pre exit`, its file stays until the next version. */
export function isInPrereleaseMode(checkout = root) {
  const state = join(checkout, '.changeset/pre.json')
  return existsSync(state) && JSON.parse(readFileSync(state, 'utf8')).mode === 'pre'
}

/** @returns {string[]} Paths relative to `.changeset`. */
export function pendingChangesets(checkout = root) {
  // A prerelease moves its changesets to the folder `pre`. They are pending again for the version that follows.
  const recursive = !isInPrereleaseMode(checkout)
  return readdirSync(join(checkout, '.changeset'), { recursive, encoding: 'utf8' }).filter(
    (file) => file.endsWith('.md') && file !== 'README.md',
  )
}
