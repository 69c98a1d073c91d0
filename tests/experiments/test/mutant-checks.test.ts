// Goal: only a violated invariant catches a mutant, and a stale seed fails until it is recorded again.
// Method: a tiny simulation, whose mutants are caught by known seeds, hang or crash.
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { Tally } from '../src/command-line/tally.ts'
import { type Check, replay, search } from '../src/mutants/checks.ts'
import { code, condition, drop, type Mutant, operator } from '../src/mutants/mutant.ts'
import { withProgram } from '../src/mutants/program.ts'

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'hearsay-mutants-')))
afterAll(() => rmSync(folder, { recursive: true }))

// The unmodified code fails only seed 9.
writeFileSync(
  join(folder, 'search.ts'),
  `import { answerSearch } from ${JSON.stringify(join(import.meta.dirname, '../src/mutants/search.ts'))}
const LIMIT = 3 // mutant: limit
function isLarge(n) {
  while (n < 0) {} // mutant: loop
  if (n < 0) process.exit(1) // mutant: exit
  if (n > LIMIT) return true // mutant: compare
  return false
}
answerSearch((seed) => (isLarge(seed) === seed > 3 && seed !== 9 ? [] : [{ checker: 'size', what: 'wrong' }]))
`,
)

const mutant = (name: string, at: string, change: Mutant['change']): Mutant => ({ name, wrong: name, at, change })
const inclusive = mutant('inclusive', 'compare', operator('>', '>='))
const dropped = mutant('dropped', 'compare', drop)
const constant = mutant('constant', 'limit', code('1'))

async function outputOf(mutants: readonly Mutant[], run: (check: Check) => Promise<void>): Promise<string> {
  const log = vi.spyOn(console, 'log').mockImplementation(() => {})
  try {
    const tally = new Tally()
    const target = { mutants, sources: [folder], search: join(folder, 'search.ts'), seeds: 5, maxNodes: 2 }
    await withProgram(target, (program) => run({ of: 'toy', program, tally, from: 1 }))
    tally.finish()
    return log.mock.calls.join('\n').replaceAll(/\s+/g, ' ')
  } finally {
    log.mockRestore()
  }
}

describe.each([
  ['a search', (check: Check) => search(check, 1)],
  ['a replay', (check: Check) => replay(check, { constant: 2, inclusive: 3, dropped: 4, hang: 1, crash: 1 })],
])('%s of mutants', (_, run) => {
  it('activates one mutant at a time, also on a shared line or in a module constant', async () => {
    const output = await outputOf([dropped, constant, inclusive], run)
    expect(output).toContain('constant caught by size, seed 2')
    expect(output).toContain('inclusive caught by size, seed 3')
    expect(output).toContain('dropped caught by size, seed 4')
    expect(output).toMatch(/ 4 passed, 0 failed$/)
  })

  it('fails a mutant that times out', async () => {
    const output = await outputOf([mutant('hang', 'loop', condition(true))], (check) =>
      run({ ...check, timeoutMs: 200 }),
    )
    expect(output).toContain('FAIL toy: hang seed 1 timed out')
  })

  it('fails a mutant that ends the process, and continues with the next', async () => {
    const output = await outputOf([mutant('crash', 'exit', condition(true)), dropped], run)
    expect(output).toContain('FAIL toy: crash seed 1 ended the process with status 1')
    expect(output).toMatch(/ 2 passed, 1 failed$/)
  })

  it('fails a mutant that violates only invariants other than its own', async () => {
    expect(await outputOf([{ ...dropped, invariant: 'other' }], run)).toContain('FAIL toy: dropped not caught')
  })
})

describe('the recorded seed of a mutant', () => {
  it('fails with the command that records it if it is stale or missing', async () => {
    const output = await outputOf([inclusive, dropped], (check) => replay(check, { inclusive: 1 }))
    const remedy = 'run: npm run simulate -- mutants --record --of toy'
    expect(output).toContain(`FAIL toy: inclusive not caught the recorded seed 1 is stale; ${remedy}`)
    expect(output).toContain(`FAIL toy: dropped not caught no seed is recorded; ${remedy}`)
  })

  it('fails if the unmodified code violates an invariant with it', async () => {
    const output = await outputOf([dropped], (check) => replay(check, { dropped: 9 }))
    expect(output).toContain('FAIL toy: unmodified code seed 9 violated size')
  })

  it('is replaced only if it is stale or missing, preferably by a seed that is in use', async () => {
    const record = vi.fn()
    await outputOf([dropped, inclusive, constant], (check) => replay(check, { dropped: 5, inclusive: 1 }, record))
    expect(record.mock.calls).toEqual([
      ['inclusive', 3],
      ['constant', 3],
    ])
  })
})
