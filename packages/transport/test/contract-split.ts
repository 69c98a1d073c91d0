/** Divides the transport contract between `npm test` and the load tests. */
import { describe, it } from 'vitest'
import type { ContractTest } from '../src/contract.ts'

/** Cases that move much data, or that address a vacant port, which a concurrent test could bind. */
const loadTitles =
  /a megabyte|as large as the budget|in the hundreds|without a listener|unreachable peer|no handler after/

/** The quick cases run concurrently, because they mostly wait. */
export const quickCases: ContractTest = {
  describe: describe.concurrent,
  it: (title, body) => loadTitles.test(title) || it(title, body),
}

export const loadCases: ContractTest = { describe, it: (title, body) => loadTitles.test(title) && it(title, body) }
