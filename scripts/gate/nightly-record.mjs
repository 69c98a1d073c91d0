// Records the commit on which the nightly stage has passed. A release requires that record.

import { spawnSync } from 'node:child_process'
import { isFresh, markFresh } from '../freshness.mjs'
import { root } from '../lock.mjs'

const RECORD = '.hearsay/nightly-passed'

/** Returns the commit that is checked out, or `undefined` if the working tree differs from it. */
function cleanCommit() {
  const git = (...args) => spawnSync('git', args, { cwd: root, encoding: 'utf8' })
  const { status, stdout } = git('status', '--porcelain')
  return status === 0 && stdout === '' ? git('rev-parse', 'HEAD').stdout.trim() : undefined
}

/**
 * Runs the nightly stage, and replaces the record with its result.
 *
 * @param {() => Promise<boolean>} run Resolves with whether the stage has passed.
 * @returns {Promise<boolean>}
 */
export async function recordNightly(run) {
  const commit = cleanCommit()
  markFresh(RECORD, '')
  const hasPassed = await run()
  if (hasPassed && commit !== undefined && commit === cleanCommit()) markFresh(RECORD, commit)
  return hasPassed
}

/** @returns {boolean} */
export const hasNightlyPassed = () => isFresh(RECORD, cleanCommit())
