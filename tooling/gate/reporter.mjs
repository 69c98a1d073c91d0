// A Vitest reporter that records failures as data, so that the gate does not decide on retries from formatted output.

import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * @typedef {object} Failure
 * @property {string} title
 * @property {string} [file] Absolute path of the test file. Absent for an error outside any test file.
 * @property {{ name?: string, message?: string }[]} errors
 *
 * @typedef {object} Report
 * @property {Failure[]} failures
 * @property {string[]} files Absolute paths of the test files that were started. Empty after a failed global setup.
 */

/** Writes one {@link Report} for each Vitest process into the folder `HEARSAY_GATE_REPORTS`. */
export default class GateReporter {
  #path = join(process.env.HEARSAY_GATE_REPORTS, `${randomUUID()}.json`)
  #files = []

  /** This report remains if the process crashes. */
  onInit() {
    this.#write([{ title: 'the test runner did not finish', errors: [] }])
  }

  onTestModuleQueued({ moduleId }) {
    this.#files.push(moduleId)
  }

  onTestRunEnd(modules, unhandledErrors) {
    const unhandled = unhandledErrors.map((error) => ({
      title: `unhandled error: ${error.message}`,
      errors: [summarize(error)],
    }))
    this.#write([...modules.flatMap((module) => failuresOf(module, module)), ...unhandled])
  }

  #write(failures) {
    writeFileSync(this.#path, JSON.stringify({ failures, files: this.#files }))
  }
}

const summarize = ({ name, message }) => ({ name, message })

/** A skipped test is a failure of its own, unless it was skipped because a hook above it failed. */
function failuresOf(task, module, hasHookFailed = false) {
  const title = task === module ? module.relativeModuleId : `${module.relativeModuleId} > ${task.fullName}`
  const failure = (errors) => ({ title, file: module.moduleId, errors: errors.map(summarize) })
  if (task.type === 'test') {
    const { state, errors = [] } = task.result()
    return state === 'passed' || (state === 'skipped' && hasHookFailed) ? [] : [failure(errors)]
  }
  const errors = task.errors()
  const below = [...task.children].flatMap((child) => failuresOf(child, module, hasHookFailed || errors.length > 0))
  return errors.length > 0 ? [failure(errors), ...below] : below
}
