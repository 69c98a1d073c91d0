// Runs the suites of the gate, retries what retry-policy.mjs allows, and adds up the results.

import { basename } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'
import { execute } from './execute.mjs'
import { hasOnlyFailedDownloads, isRetryable } from './retry-policy.mjs'

/** Lines of a suite that are printed when it has passed. */
const LINES_SHOWN = 12
/** Rows in the table of the slowest suites. */
const SLOWEST_SHOWN = 15

export class SuiteRunner {
  /** Absolute paths of the test files that Vitest has run. */
  executedFiles = new Set()
  #results = []
  #print
  #cwd

  constructor({ print = console.log, cwd = root } = {}) {
    this.#print = print
    this.#cwd = cwd
  }

  /** Runs one suite. The test runner's own counts are added up; anything else counts as one check. */
  async run(suite) {
    const first = await this.#attempt(suite, suite.name, suite.run)
    this.#results.push({ ...first, suite, flaky: [] })
  }

  /**
   * Runs each suite that had only retryable failures once more, with nothing beside it. A suite with any other failure
   * is not run again, so that no second run can turn that failure into a pass.
   */
  async retry() {
    for (const result of this.#results) {
      const { suite, failed, titles, files, mayRetry } = result
      if (failed === 0 || !mayRetry) continue
      const isPartial = files.length > 0 && suite.run.includes('npm ')
      const command = isPartial ? withFiles(suite.run, files) : suite.run
      const second = await this.#attempt(suite, `${suite.name}, retried`, command)
      const total = Math.max(result.passed + failed, second.passed + second.failed)
      result.passed = isPartial ? total - second.failed : second.passed
      result.seconds += second.seconds
      result.failed = second.failed
      result.titles = second.titles
      result.files = second.files
      // A title may stand for a file or a hook, whose tests then failed under their own titles.
      const hasFailedAgain = (title) => second.titles.some((each) => each.startsWith(title) || title.startsWith(each))
      result.flaky =
        second.failed === 0 || second.files.length > 0 ? titles.filter((each) => !hasFailedAgain(each)) : []
    }
  }

  /** Records a check of the whole stage. Each of the `titles` counts as a failure. */
  record(name, titles) {
    const counts = { passed: titles.length === 0 ? 1 : 0, failed: titles.length }
    this.#results.push({ suite: { name }, ...counts, seconds: 0, titles, files: [], flaky: [] })
  }

  /** Prints the wall time of the slowest suites, including retries. */
  printSlowest() {
    this.#print('\nSlowest suites\nseconds  lane       suite')
    for (const { seconds, suite } of this.#results.toSorted((a, b) => b.seconds - a.seconds).slice(0, SLOWEST_SHOWN))
      this.#print(`${String(seconds).padStart(7)}  ${suite.lane.padEnd(9)}  ${suite.name}`)
  }

  /** Prints the commands that replay the failures. */
  printReplays() {
    const commands = this.#results.flatMap((result) => this.#replaysOf(result))
    if (commands.length > 0) this.#print(['\nReplay with', ...commands].join('\n  '))
  }

  /** Prints the names of flaky and failed tests, then the totals. Returns whether the gate has passed. */
  summarize() {
    const named = (key) => this.#results.flatMap((each) => each[key].map((title) => `${each.suite.name}: ${title}`))
    const sum = (key) => this.#results.reduce((total, each) => total + each[key], 0)
    const flaky = named('flaky')
    this.#print(`${flaky.length} flaky`)
    for (const title of flaky) this.#print(`flaky: ${title}`)
    for (const title of named('titles')) this.#print(`failed: ${title}`)
    this.#print(`${sum('passed')} passed, ${sum('failed')} failed`)
    return sum('failed') === 0
  }

  /** Simulations and the fuzzer name a failure by the command that replays it. */
  #replaysOf({ suite: { run }, failed, titles, files }) {
    if (failed === 0 || run === undefined) return []
    if (titles.every((title) => title.startsWith('npm run '))) return titles
    if (files.length === 0 || run.startsWith('node ')) return [run]
    // Vitest takes a path relative to its own root, or a part of one.
    return files.map((file) => withFiles(run, [basename(file)]))
  }

  async #attempt({ shown = LINES_SHOWN, run, lane }, heading, command) {
    const started = Date.now()
    const { status, output, reports } = await execute(command, { cwd: this.#cwd, isBackground: lane === 'background' })
    for (const file of reports.flatMap(({ files }) => files)) this.executedFiles.add(file)
    const { passed, failed } = countsOf(output, status)
    const seconds = Math.round((Date.now() - started) / 1000)
    const lines = output.trimEnd().split('\n')
    this.#print(`\n=== ${heading}: ${command}`)
    this.#print(lines.slice(failed === 0 ? -shown : 0).join('\n'))
    this.#print(`=== ${heading}: ${passed} passed, ${failed} failed, ${seconds} s${status ? `, status ${status}` : ''}`)
    if (failed === 0) return { passed, failed, seconds, titles: [], files: [], mayRetry: false }
    const { titles, ...rest } = reports.length > 0 ? failuresOfVitest(reports, lane) : failuresOfScript(output, failed)
    return { passed, failed, seconds, titles: titles.length > 0 ? [...new Set(titles)] : [run], ...rest }
  }
}

/**
 * @param {import('./reporter.mjs').Report[]} reports
 * @param {string} lane
 */
function failuresOfVitest(reports, lane) {
  const failures = reports.flatMap((report) => report.failures)
  // The global set-up installs and builds programs. When it fails, no assertion has run yet.
  const hasSetupFailed = reports.some((report) => report.files.length === 0)
  // The error of a set-up is reported as unhandled. A runner that has crashed reports no error.
  const ofTests = reports.flatMap((report) =>
    report.failures.filter(({ errors }) => report.files.length > 0 || errors.length === 0),
  )
  return {
    titles: failures.map(({ title }) => title),
    files: hasSetupFailed ? [] : [...new Set(failures.flatMap(({ file }) => file ?? []))],
    // Only real programs have a reason to fail by chance.
    mayRetry: lane === 'realtime' && (hasSetupFailed || failures.length > 0) && ofTests.every(isRetryable),
  }
}

function failuresOfScript(output, failedCount) {
  const titles = [...output.matchAll(/^\s*FAIL\s+(.+)$/gm)].map(([, title]) => title.trim())
  return { titles, files: [], mayRetry: hasOnlyFailedDownloads(output, failedCount) }
}

const withFiles = (command, files) =>
  [
    command,
    ...(command.includes('npm ') && !command.includes(' -- ') ? ['--'] : []),
    ...files.map((file) => JSON.stringify(file)),
  ].join(' ')

function countsOf(output, status) {
  const total = { passed: 0, failed: 0 }
  for (const [, line] of output.matchAll(/^\s*Tests\s+(.*)$/gm)) {
    total.passed += Number(/(\d+) passed/.exec(line)?.[1] ?? 0)
    total.failed += Number(/(\d+) failed/.exec(line)?.[1] ?? 0)
    // A skipped test verifies nothing, so it counts as failed.
    total.failed += Number(/(\d+) skipped/.exec(line)?.[1] ?? 0)
  }
  for (const [, passed, failed] of output.matchAll(/^(\d+) passed, (\d+) failed$/gm)) {
    total.passed += Number(passed)
    total.failed += Number(failed)
  }
  if (total.passed + total.failed === 0) return status === 0 ? { passed: 1, failed: 0 } : { passed: 0, failed: 1 }
  return { passed: total.passed, failed: status !== 0 && total.failed === 0 ? 1 : total.failed }
}
