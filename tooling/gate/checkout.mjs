// Checks a stage against the checkout: it must run all of its test files, and change no tracked file.

import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const stageOf = (testFile) => (testFile.includes('.nightly.') ? 'nightly' : 'gate')

export class Checkout {
  #root
  #digests

  /** Records the current contents of the tracked files. A source archive has none. */
  constructor(root) {
    this.#root = root
    const listed = existsSync(join(root, '.git')) ? execFileSync('git', ['ls-files', '-z'], { cwd: root }) : ''
    const files = `${listed}`.split('\0').filter((file) => file !== '' && existsSync(join(root, file)))
    this.#digests = new Map(files.map((file) => [file, this.#digestOf(file)]))
  }

  /** Returns the tracked files that have been changed or deleted since construction. */
  changedFiles() {
    return [...this.#digests].filter(([file, digest]) => this.#digestOf(file) !== digest).map(([file]) => file)
  }

  /**
   * Returns the test files that a stage should have run, but did not. The gate and the nightly stage together cover
   * all.
   *
   * @param {string} stage
   * @param {ReadonlySet<string>} executed Absolute paths.
   */
  missedTestFiles(stage, executed) {
    const tests = [...this.#digests.keys()].filter((file) => /\.test\.[cm]?[jt]s$/.test(file))
    return tests.filter((file) => stageOf(file) === stage && !executed.has(join(this.#root, file)))
  }

  #digestOf(file) {
    const path = join(this.#root, file)
    return existsSync(path) ? hash('sha256', readFileSync(path)) : undefined
  }
}
