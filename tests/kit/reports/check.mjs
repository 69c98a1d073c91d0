// Counts and reports the checks of the package suites.

let passed = 0
let failed = 0

/** Runs one check, which fails if it throws, and prints the result. */
export async function check(name, work) {
  const started = Date.now()
  try {
    await work()
    passed++
    const seconds = (Date.now() - started) / 1000
    console.log(`ok   ${name}${seconds >= 5 ? ` (${seconds.toFixed(0)} s)` : ''}`)
  } catch (error) {
    failed++
    console.log(`FAIL ${name}\n${error.message}`)
  }
}

/** Prints the totals and exits. */
export function finish() {
  console.log(`${passed} passed, ${failed} failed`)
  process.exit(failed === 0 ? 0 : 1)
}
