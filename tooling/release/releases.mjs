// The released commit, the commits whose stored data must open, and access to them in git history.

import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** Every commit whose stored data must open, oldest first. The released one is last. */
export const COMMITS = {
  '607bccd': '607bccd5b768d54b121f6f24224adbcb5568111c',
  '46ded5b': '46ded5b2b92dfbd1f6f189794861f3cef09470cc',
  addca39: 'addca391f5292fddafea58223893642e70e2e210',
  ac46a89: 'ac46a8926f668ac94b3c8cb0a03a9fa091e163a4',
  '9c2d927': '9c2d92785414e257be9ce0eac5728006998d9b2c',
  '8a3fc914': '8a3fc9142fe620b14a81d2b4967e48954c49c923',
  '459834f2': '459834f2312153677b5ef6fe6a79956a5efea91a',
  c45f64cc: 'c45f64cc1ad931b628e2ede7c3124ef6524444ba',
  '09d4d519': '09d4d5194ffc1b1424392e872d9539c977309ef2',
  '0606ba66': '0606ba6630a75491b5a4458d97ba9290c4ee6545',
  '9e50f358': '9e50f358563ec265985f3bcb6e59bb23ea8571cb',
}

export const DATA_WRITERS = Object.keys(COMMITS)
export const RELEASE = DATA_WRITERS.at(-1)

/** Returns the commit that introduced a format, and all later ones. */
export const writersSince = (first) => DATA_WRITERS.slice(DATA_WRITERS.indexOf(first))

/** The root of the checkout. It is searched for, because this module also runs bundled in other folders. */
export function checkoutRoot() {
  for (let folder = import.meta.dirname; folder !== dirname(folder); folder = dirname(folder))
    if (existsSync(join(folder, 'pnpm-workspace.yaml'))) return folder
  throw new Error(`${import.meta.dirname} is not inside a checkout`)
}

/** Returns one line with the cause and the remedy if the released commits cannot be read in `root`. */
export function missingHistory(root = checkoutRoot()) {
  const ask = (...args) => spawnSync('git', args, { cwd: root, encoding: 'utf8' })
  const line = (problem) => `hearsay: this suite needs the git history of the released commits, but ${problem}.`
  // Without this test, git would answer for any repository that an archive was unpacked in.
  if (!existsSync(join(root, '.git'))) return line('this folder is not a clone: run it in a full `git clone`')
  const { error, status, stdout, stderr } = ask('rev-parse', '--is-shallow-repository')
  if (error) return line(`git cannot be run (${error.code}): install git`)
  if (status !== 0) return line(`git cannot read this clone (${stderr.split('\n')[0]}): run it in a full \`git clone\``)
  const missing = DATA_WRITERS.filter((name) => ask('cat-file', '-e', `${COMMITS[name]}^{tree}`).status !== 0)
  if (missing.length === 0) return undefined
  if (stdout.trim() === 'true') return line('this clone is shallow: run `git fetch --unshallow`')
  return line(`this repository lacks ${missing.join(', ')}: run it in a full \`git clone\``)
}

let hasHistory = false

/** Ends the process with one line and status 1 if history is missing. A suite calls it before it starts any work. */
export function requireHistory() {
  const problem = hasHistory ? undefined : missingHistory()
  hasHistory = problem === undefined
  if (hasHistory) return
  console.error(problem)
  process.exit(1)
}

/** Runs git in the checkout, which must have the history. */
export function git(...args) {
  requireHistory()
  return execFileSync('git', args, { cwd: checkoutRoot(), maxBuffer: 256 * 1024 * 1024 })
}
