// Goal: a mutant passes only if it violates its own invariants, in cases that the unmodified code passes.
// Method: a tiny simulation, whose mutants are caught by known seeds, hang or crash.
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { Tally } from '../src/command-line/tally.ts'
import { code, condition, drop, type Mutant, markedFiles, operator } from '../src/mutants/mutant.ts'
import { Runner, withProgram } from '../src/mutants/program.ts'
import { replay } from '../src/mutants/replay.ts'

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'hearsay-mutants-')))
afterAll(() => rmSync(folder, { recursive: true }))

// The unmodified code fails only seed 9. A wrong result violates `size`, or `other` with seed 6.
writeFileSync(
  join(folder, 'trials.ts'),
  `import { serveTrials } from ${JSON.stringify(join(import.meta.dirname, '../src/mutants/serve.ts'))}
const LIMIT = 3 // mutant: limit
function isLarge(n) {
  while (n < 0) {} // mutant: loop
  if (n < 0) process.exit(1) // mutant: exit
  if (n > LIMIT) return true // mutant: compare
  return false
}
const isRight = (seed) => isLarge(seed) === seed > 3 && seed !== 9
serveTrials({ toy: (seed) => ({ violations: isRight(seed) ? [] : [{ checker: seed === 6 ? 'other' : 'size' }] }) })
`,
)

const MAX_SEEDS = 3

const mutant = (name: string, at: string, change: Mutant['change'], seed: number): Mutant => ({
  name,
  wrong: name,
  at,
  change,
  seed,
  invariants: ['size'],
})
const inclusive = mutant('inclusive', 'compare', operator('>', '>='), 3)
const dropped = mutant('dropped', 'compare', drop, 4)
const constant = mutant('constant', 'limit', code('1'), 2)

async function outputOf(mutants: readonly Mutant[], timeoutMs?: number): Promise<string> {
  const log = vi.spyOn(console, 'log').mockImplementation(() => {})
  try {
    const tally = new Tally()
    const source = { entry: join(folder, 'trials.ts'), files: markedFiles(folder), switches: mutants }
    await withProgram(source, async (program) => {
      const runner = new Runner(program, timeoutMs)
      await replay('toy', mutants, MAX_SEEDS, runner, tally)
      runner.stop()
    })
    tally.finish()
    return log.mock.calls.join('\n').replaceAll(/\s+/g, ' ')
  } finally {
    log.mockRestore()
  }
}

describe('a replay of mutants', () => {
  it('activates one mutant at a time, also on a shared line or in a module constant', async () => {
    expect(await outputOf([dropped, constant, inclusive])).toMatch(/ 6 passed, 0 failed$/)
  })

  it('tries the following seeds if the first one misses, and checks the unmodified code with the last', async () => {
    expect(await outputOf([{ ...inclusive, seed: 1 }])).toBe(
      'ok toy: "inclusive" violates size (seed 3) ok toy: unmodified code passes (seed 3) 2 passed, 0 failed',
    )
  })

  it('accepts a different seed for each invariant, and checks the unmodified code with each', async () => {
    const output = await outputOf([{ ...dropped, invariants: ['size', 'other'] }])
    expect(output).toContain('ok toy: "dropped" violates size, other (seed 4, seed 6)')
    expect(output).toMatch(/ 3 passed, 0 failed$/)
  })

  it('fails a mutant that times out', async () => {
    const output = await outputOf([mutant('hang', 'loop', condition(true), 1)], 200)
    expect(output).toContain('FAIL toy: "hang" violates size seed 1 timed out')
  })

  it('fails a mutant that ends the process, and continues with the next', async () => {
    const output = await outputOf([mutant('crash', 'exit', condition(true), 4), dropped])
    expect(output).toContain('FAIL toy: "crash" violates size seed 4 ended the process with status 1')
    expect(output).toMatch(/ 2 passed, 1 failed$/)
  })

  it('fails a mutant that does not violate each of its invariants within the limit of seeds', async () => {
    const output = await outputOf([
      { ...dropped, seed: 3, invariants: ['size', 'other'] },
      { ...inclusive, seed: 0 },
    ])
    expect(output).toContain('FAIL toy: "dropped" violates size, other no seed from 3 to 5 violated other')
    expect(output).toContain('FAIL toy: "inclusive" violates size no seed from 0 to 2 violated size')
  })

  it('fails if the unmodified code violates an invariant with the seed that caught a mutant', async () => {
    expect(await outputOf([{ ...dropped, seed: 9 }])).toContain('FAIL toy: unmodified code passes (seed 9)')
  })
})
