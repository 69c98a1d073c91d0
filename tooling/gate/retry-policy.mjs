// Which failures the gate may retry. These are allow-lists: a failure that is not recognized is never retried.
//
// A failed assertion may be the only trace of a rare bug, such as two holders of a lease. A wait for convergence that
// runs out (waitFor, vi.waitFor, expect.poll) is such an assertion. So is any other error from a hook: some hooks run
// whole scenarios.

/**
 * Messages of plain errors that do not indicate a product bug. The patterns are anchored, because other errors quote
 * logs.
 */
const RETRYABLE_ERRORS = [
  /^(Test|Hook) timed out in \d+ms\b/,
  /^(listen|bind) EADDRINUSE\b/,
  // Third-party servers that do not start, in tests/kit and tests/programs/interop/src/agents.
  /^\S+ did not start: /,
  /^the API server does not become ready$/,
  /^waited \d+ ms in vain: the (agent|Alertmanager) answers(;|$)/,
  /^\S+ must be installed, such as by: /,
]

const RETRYABLE_NAMES = ['Error', 'TestTimeoutError', 'HookTimeoutError']

/** Lines in which npm, pnpm, Go or apt report that a download failed. */
const FAILED_DOWNLOADS = [
  /^npm (error|ERR!) code (ECONNRESET|ECONNREFUSED|ETIMEDOUT|EAI_AGAIN|E429|E5\d\d)$/m,
  /^\s*ERR_PNPM_(META_FETCH_FAIL|FETCH_(429|5\d\d))\b/m,
  /^go: .*(dial tcp|connection reset by peer|TLS handshake timeout)/m,
  /^E: Failed to fetch /m,
]

/**
 * Whether a failure of a Vitest test, hook or file may be retried. All of its errors have to be retryable: a test can
 * fail an assertion and then time out in its clean-up.
 *
 * @param {import('./reporter.mjs').Failure} failure
 */
export function isRetryable({ file, errors }) {
  return (
    file !== undefined &&
    errors.length > 0 &&
    errors.every(
      ({ name, message = '' }) => RETRYABLE_NAMES.includes(name) && RETRYABLE_ERRORS.some((each) => each.test(message)),
    )
  )
}

/**
 * Whether a script that does not use Vitest failed only because of downloads. Scripts print `FAIL name` and the reason
 * for each failed check; output without such a line is one failure.
 *
 * @param {string} output
 * @param {number} failedCount The number of failed checks that the script reported.
 */
export function hasOnlyFailedDownloads(output, failedCount) {
  const checks = output.split(/^(?=FAIL |ok {3})/m).filter((part) => part.startsWith('FAIL '))
  const reasons = checks.length > 0 ? checks : [output]
  return reasons.length === failedCount && reasons.every((reason) => FAILED_DOWNLOADS.some((each) => each.test(reason)))
}
