// Goal: the gate never turns a failed assertion into a pass, and names what it retried.
// Method: real Vitest runs on small suites that fail the first time and pass the second time.

import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { getPriority, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { root } from '../../bootstrap/checkout.mjs'
import { Checkout } from '../checkout.mjs'
import { execute } from '../execute.mjs'
import { hasOnlyFailedDownloads, isRetryable } from '../retry-policy.mjs'
import { SuiteRunner } from '../runner.mjs'
import { runInLanes } from '../schedule.mjs'
import { stages } from '../suites.mjs'

const PRELUDE = `
  import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
  import { createServer } from 'node:net'
  import { once } from 'node:events'
  import { readFileSync } from 'node:fs'
  import { waitFor } from ${JSON.stringify(join(root, 'tests/kit/processes/wait-for.ts'))}
  const isFirstRun = readFileSync('runs', 'utf8').length === 1
  const hang = () => new Promise(() => {})
  const failToStart = () => { throw new Error('/usr/bin/etcd did not start: no space left') }
`

/** Runs the gate on one suite of these files. Resolves with the summary and with how often the suite ran. */
async function gate(
  files,
  { lane = 'realtime', globalSetup = [], run = 'npm test', report = (runner) => runner.summarize() } = {},
) {
  const cwd = mkdtempSync(join(tmpdir(), 'hearsay-gate-test-'))
  try {
    symlinkSync(join(root, 'node_modules'), join(cwd, 'node_modules'), 'junction')
    const test = `node -e "fs.appendFileSync('runs', 'x')" && node node_modules/vitest/vitest.mjs run`
    writeFileSync(join(cwd, 'package.json'), JSON.stringify({ type: 'module', scripts: { test } }))
    writeFileSync(
      join(cwd, 'vitest.config.js'),
      `import { shared } from ${JSON.stringify(join(root, 'tooling/vitest/index.mjs'))}
       export default { ...shared, cacheDir: '.cache', test: ${JSON.stringify({ globalSetup, maxWorkers: 1 })} }`,
    )
    for (const [name, code] of Object.entries(files))
      writeFileSync(join(cwd, name), name.endsWith('.test.js') ? PRELUDE + code : code)
    const lines = []
    const runner = new SuiteRunner({ cwd, print: (line) => lines.push(line) })
    await runner.run({ name: 'suite', run, lane })
    await runner.retry()
    lines.length = 0
    const hasPassed = report(runner)
    return { hasPassed, runs: readFileSync(join(cwd, 'runs'), 'utf8').length, lines }
  } finally {
    rmSync(cwd, { recursive: true, force: true })
  }
}

const printReplays = (runner) => runner.printReplays()

const twoHolders = `it('has one holder', () => { expect(isFirstRun ? 2 : 1, 'two holders').toBe(1) })`
const slowServer = `
  beforeAll(() => { if (isFirstRun) failToStart() })
  it('reads', () => { expect(isFirstRun).toBe(false) })
  it('writes', () => { expect(isFirstRun).toBe(false) })`

describe.concurrent('the gate', () => {
  it('fails on an assertion that fails only once', async () => {
    expect(await gate({ 'a.test.js': twoHolders })).toEqual({
      hasPassed: false,
      runs: 1,
      lines: ['0 flaky', 'failed: suite: a.test.js > has one holder', '0 passed, 1 failed'],
    })
  })

  it('retries set-up failures and timeouts, only in their files, and names them as flaky', async () => {
    const { lines, ...rest } = await gate({
      'server.test.js': slowServer,
      'stable.test.js': `it('runs once', () => { expect(isFirstRun).toBe(true) })`,
      'slow.test.js': `
        it('hangs', { timeout: isFirstRun ? 20 : 60_000 }, () => isFirstRun && hang())
        describe('hook', () => {
          beforeAll(() => (isFirstRun ? hang() : undefined), isFirstRun ? 20 : 60_000)
          it('follows', () => {})
        })
        it('listens', async () => {
          const taken = createServer().listen(0, '127.0.0.1').unref()
          await once(taken, 'listening')
          await once(createServer().listen(isFirstRun ? taken.address().port : 0, '127.0.0.1').unref(), 'listening')
        })`,
    })
    expect(rest).toEqual({ hasPassed: true, runs: 2 })
    expect([lines[0], ...lines.slice(1, -1).sort(), lines.at(-1)]).toEqual([
      '4 flaky',
      'flaky: suite: server.test.js',
      'flaky: suite: slow.test.js > hangs',
      'flaky: suite: slow.test.js > hook',
      'flaky: suite: slow.test.js > listens',
      '6 passed, 0 failed',
    ])
  })

  it('retries a failed global set-up', async () => {
    const setup = `
      import { readFileSync } from 'node:fs'
      export function setup() { if (readFileSync('runs', 'utf8').length === 1) throw new Error('go build failed') }`
    const files = { 'setup.js': setup, 'a.test.js': `it('one', () => {}); it('two', () => {})` }
    expect(await gate(files, { globalSetup: ['setup.js'] })).toEqual({
      hasPassed: true,
      runs: 2,
      lines: ['1 flaky', 'flaky: suite: unhandled error: go build failed', '2 passed, 0 failed'],
    })
  })

  it('fails on an assertion that only the retry reaches, and does not retry twice', async () => {
    const code = `
      beforeAll(() => { if (isFirstRun) failToStart() })
      it('has one holder', () => { expect(2, 'two holders').toBe(1) })
      it('reads', () => {})`
    expect(await gate({ 'a.test.js': code })).toEqual({
      hasPassed: false,
      runs: 2,
      lines: ['0 flaky', 'failed: suite: a.test.js > has one holder', '1 passed, 1 failed'],
    })
  })

  it.each([
    ['an assertion beside a set-up failure', `describe('server', () => { ${slowServer} }); ${twoHolders}`],
    ['an assertion before a hook that hangs', `afterEach(() => isFirstRun && hang(), 20); ${twoHolders}`],
    ['an assertion in a hook', `beforeAll(() => { expect(isFirstRun).toBe(false) }); it('a', () => {})`],
    ['a waitFor that runs out', `it('a', () => waitFor('all agree', () => !isFirstRun, { timeoutMs: 1 }))`],
    ['a vi.waitFor that runs out', `it('a', () => vi.waitFor(() => isFirstRun && hang(), 20))`],
    ['an expect.poll that runs out', `it('a', async () => { await expect.poll(() => isFirstRun).toBe(false) })`],
    ['a skipped test', `it.skipIf(isFirstRun)('a', () => {}); describe('server', () => { ${slowServer} })`],
    [
      'an unhandled rejection beside a timeout',
      `it('a', { timeout: 200 }, () => { if (!isFirstRun) return; Promise.reject(new Error('lost')); return hang() })`,
    ],
  ])('does not retry %s', async (_, code) => {
    const { lines, ...rest } = await gate({ 'a.test.js': code })
    expect(rest).toEqual({ hasPassed: false, runs: 1 })
    expect(lines.slice(0, 2)).toEqual(['0 flaky', expect.stringMatching(/^failed: suite: a\.test\.js/)])
    expect(lines.at(-1)).toMatch(/^0 passed, [1-9] failed$/)
  })

  it('does not retry the tests of a suite that only computes', async () => {
    expect(await gate({ 'a.test.js': slowServer }, { lane: 'cpu' })).toMatchObject({ hasPassed: false, runs: 1 })
  })

  it('prints a command with the seed for each test file that failed', async () => {
    const files = { 'a.test.js': `it('passes', () => {})`, 'b.test.js': twoHolders }
    const { lines } = await gate(files, { run: 'HEARSAY_TEST_SEED=7 npm test', report: printReplays })
    expect(lines).toEqual(['\nReplay with\n  HEARSAY_TEST_SEED=7 npm test -- "b.test.js"'])
  })

  it('prints the command with which a simulation names its failure', async () => {
    const script = `console.log('FAIL npm run simulate -- nodes --seed 7\\n  lost a key\\n9 passed, 1 failed')`
    const { lines } = await gate({ runs: '', 'simulate.js': script }, { run: 'node simulate.js', report: printReplays })
    expect(lines).toEqual(['\nReplay with\n  npm run simulate -- nodes --seed 7'])
  })
})

describe('the schedule', () => {
  /** Returns each suite of a stage as it starts, with the suites that are running then. */
  async function startsOf(stage) {
    const running = new Set()
    const starts = []
    await runInLanes(stages[stage], async (suite) => {
      starts.push({ suite, beside: [...running] })
      running.add(suite)
      await setImmediate()
      running.delete(suite)
    })
    return starts
  }

  it('starts the gate with npm test, alone', async () => {
    const [first, second] = await startsOf('gate')
    expect([first.suite.run, second.beside]).toEqual(['npm test', []])
  })

  it.each(Object.keys(stages))('runs each suite of %s once, and only beside suites of its row', async (stage) => {
    const starts = await startsOf(stage)
    expect(starts.map(({ suite }) => suite.name).sort()).toEqual(stages[stage].map(({ name }) => name).sort())
    const rowOf = ({ lane }) => (lane === 'background' ? 'realtime' : lane)
    expect(starts.filter(({ suite, beside }) => beside.some((other) => rowOf(other) !== rowOf(suite)))).toEqual([])
  })

  it('runs one background suite beside two real-time suites', async () => {
    const { beside } = (await startsOf('gate')).find(({ suite }) => suite.lane === 'background')
    expect(beside.map(({ lane }) => lane)).toEqual(['realtime', 'realtime'])
  })

  it('gives the programs of a background suite the lowest priority, and no others', async () => {
    const run = `node -p 'os.getPriority()' && node -p 'os.getPriority()'`
    const lines = []
    const runner = new SuiteRunner({ print: (line) => lines.push(line) })
    for (const lane of ['background', 'realtime']) await runner.run({ name: lane, run, lane })
    expect([lines[1], lines[4]]).toEqual(['19\n19', `${getPriority()}\n${getPriority()}`])
  })

  it('draws random seeds only for exploration', async () => {
    const again = await import('../suites.mjs?again')
    expect({ ...again.stages, explore: [] }).toEqual({ ...stages, explore: [] })
    expect(again.stages.explore).not.toEqual(stages.explore)
    const timed = [...stages.gate, ...stages.nightly].filter(({ run }) => /random|(simulate|fuzz).*--minutes/.test(run))
    expect(timed).toEqual([])
  })

  it('rejects a suite with an unknown lane instead of skipping it', async () => {
    await expect(runInLanes([{ name: 'a', lane: 'wating' }], async () => {})).rejects.toThrow('unknown lane')
  })
})

describe.concurrent('a hanging suite', () => {
  const options = { silenceTimeoutMs: 3000 }

  it('is killed with its descendants once it is silent for too long', async () => {
    const { status, output } = await execute(`sh -c 'sleep 60 & echo $!; wait'; true`, options)
    expect([status, output]).toEqual(['timeout', expect.stringMatching(/^\d+\s+FAIL killed after 3 s/)])
    const state = () => `${spawnSync('ps', ['-o', 'state=', '-p', output.split('\n')[0]]).stdout}`.trim()
    await vi.waitFor(() => expect(['', 'Z']).toContain(state()), 10_000)
  })

  it('is told apart from a long one that keeps printing', async () => {
    expect((await execute('for n in $(seq 20); do echo $n; sleep 0.2; done', options)).status).toBe(0)
  })
})

it('a stage reports the test files that it did not run, and the tracked files that it changed', ({
  onTestFinished,
}) => {
  const cwd = mkdtempSync(join(tmpdir(), 'hearsay-gate-test-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  for (const file of ['a.test.ts', 'b.test.js', 'c.nightly.test.ts', 'd.sim.nightly.test.ts', 'page.md'])
    writeFileSync(join(cwd, file), '')
  execFileSync('sh', ['-c', 'git init -q && git add .'], { cwd })
  const checkout = new Checkout(cwd)
  for (const file of ['page.md', 'untracked.md']) writeFileSync(join(cwd, file), 'figures')
  expect(checkout.changedFiles()).toEqual(['page.md'])
  const executed = new Set(['a.test.ts', 'c.nightly.test.ts'].map((file) => join(cwd, file)))
  expect(checkout.missedTestFiles('gate', executed)).toEqual(['b.test.js'])
  expect(checkout.missedTestFiles('nightly', executed)).toEqual(['d.sim.nightly.test.ts'])
})

describe('the retry policy', () => {
  it.each([
    ['AssertionError', 'listen EADDRINUSE: expected 1 to be 2'],
    ['Error', 'waited 100 ms in vain: all agree; last seen: "etcd did not start: Test timed out in 5ms."'],
    ['Error', 'the cluster did not form: go-1 lacks ts-1'],
    ['Error', 'both have it'],
    ['TimeoutError', 'The operation was aborted due to timeout'],
  ])('refuses %s: %s', (name, message) => {
    expect(isRetryable({ file: 'a.test.js', errors: [{ name, message }] })).toBe(false)
  })

  it('accepts a script only if each of its failures is a failed download', () => {
    const download = 'FAIL fetch Deno and Bun\nnpm install ended with 1\nnpm error code ECONNRESET\n'
    const disagreement = 'FAIL a cluster of both\nthey do not agree\n'
    expect(hasOnlyFailedDownloads(`ok   build\n${download}`, 1)).toBe(true)
    expect(hasOnlyFailedDownloads('npm error code ETIMEDOUT\n', 1)).toBe(true)
    expect(hasOnlyFailedDownloads(download + disagreement, 2)).toBe(false)
    expect(hasOnlyFailedDownloads(download, 2)).toBe(false)
    expect(hasOnlyFailedDownloads('the members did not agree\n', 1)).toBe(false)
  })
})
