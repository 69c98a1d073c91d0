// Goal: a long run can be continued with the same program, and each seed counts once. Method: lines with other keys,
// lines that are cut off and lines that overlap; programs that differ in comments or in code.
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { UsageError } from '../src/command-line/usage-error.ts'
import { run } from '../src/swarm/command.ts'
import { disjoint, gaps, type Span, spansText } from '../src/swarm/coverage.ts'
import { appendResults, emptyEntry, fingerprint, readResults, type SwarmResults } from '../src/swarm/results.ts'

const key = { sources: 'a', profile: 'improved', maxNodes: 20 }
const folders: string[] = []
const newFile = (): string => {
  const folder = mkdtempSync(join(tmpdir(), 'results-'))
  folders.push(folder)
  return join(folder, 'runs', 'results.jsonl')
}

afterEach(() => {
  vi.restoreAllMocks()
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true })
})

describe('the swarm results file', () => {
  it('returns only the entries with the same sources, profile and cluster size', () => {
    const file = newFile()
    const others = [
      { ...key, sources: 'b' },
      { ...key, profile: 'mixed' },
      { ...key, maxNodes: 100 },
    ]
    expect(readResults(file, key)).toEqual([])
    for (const each of [key, ...others]) appendResults(file, emptyEntry(each, [1, 50]))
    expect(readResults(file, key)).toEqual([emptyEntry(key, [1, 50])])
  })

  it('can be resumed wherever its last line was truncated', () => {
    const file = newFile()
    const [first, second] = [emptyEntry(key, [1, 50]), emptyEntry(key, [51, 100])]
    readResults(file, key)
    appendResults(file, first)
    const before = readFileSync(file, 'utf8')
    const line = JSON.stringify(second)
    for (let length = 0; length <= line.length; length++) {
      writeFileSync(file, before + line.slice(0, length))
      const there = length === line.length ? [first, second] : [first]
      expect(readResults(file, key)).toEqual(there)
      appendResults(file, second)
      expect(readResults(file, key)).toEqual([...there, second])
    }
  })

  it('is rejected and left unchanged when it has another format', () => {
    const file = newFile()
    readResults(file, key)
    for (const text of ['a letter', 'a letter\n', '{\n  "name": "a"\n}', '5\n', 'null\n', '{"sources":\n{"sources":']) {
      writeFileSync(file, text)
      expect(() => readResults(file, key)).toThrow(UsageError)
      expect(readFileSync(file, 'utf8')).toBe(text)
    }
  })

  it('is rejected before the first run when it is not writable', () => {
    const file = newFile()
    readResults(file, key)
    expect(() => readResults(join(file, 'in-a-file'), key)).toThrow(UsageError)
    expect(() => readResults(join(file, '..'), key)).toThrow(UsageError)
  })

  it('can be read as published, and agrees with tests/measurements/simulation.md', () => {
    const file = newFile()
    readResults(file, key)
    const text = readFileSync(join(import.meta.dirname, '../../../measurements/swarm.jsonl'), 'utf8')
    appendFileSync(file, text)
    const { sources, profile, maxNodes } = JSON.parse(text.split('\n')[0]!) as SwarmResults
    const entries = readResults(file, { sources, profile, maxNodes })
    const page = readFileSync(join(import.meta.dirname, '../../../measurements/simulation.md'), 'utf8')
    const told = /no law broken\*\*: seeds (1 to [\d,]+)/.exec(page)?.[1]
    expect(spansText(disjoint(entries))).toBe(told?.replaceAll(',', ''))
    expect(entries.flatMap(({ breaks }) => breaks)).toEqual([])
    expect(readFileSync(file, 'utf8')).toBe(text)
  })

  it('identifies a program by its code without comments', () => {
    const program = '// packages/a.ts\nconst a = 1\n  // because\nrun(a)\n//# sourceMappingURL=data:1'
    expect(fingerprint(program)).toBe(fingerprint('const a = 1\nrun(a)\n// other'))
    expect(fingerprint(program)).not.toBe(fingerprint(program.replace('= 1', '= 2')))
    expect(fingerprint()).toMatch(/^[0-9a-f]{12}$/)
  })
})

describe('the seeds in a file of results', () => {
  const lines = (...spans: Span[]) => spans.map((seeds) => ({ seeds }))
  const files: Span[][] = [
    [],
    [[1, 20]],
    [
      [1, 20],
      [1, 50],
      [51, 60],
    ],
    [
      [11, 60],
      [1, 20],
      [1, 50],
      [51, 60],
    ],
    [
      [1, 1000],
      [30, 40],
      [990, 1010],
    ],
    [
      [5, 5],
      [7, 7],
      [5, 7],
    ],
    [
      [200, 300],
      [1, 50],
      [1, 50],
    ],
  ]

  it.each(files.map((spans) => [spans]))('are counted once, and only missing seeds are run: %j', (spans) => {
    const known = disjoint(lines(...spans))
    const pieces = [...gaps([3, 260], known, 50)]
    const counts = new Map<number, number>()
    for (const [first, last] of [...known.map(({ seeds }) => seeds), ...pieces])
      for (let seed = first; seed <= last; seed++) counts.set(seed, (counts.get(seed) ?? 0) + 1)
    for (let seed = 3; seed <= 260; seed++) expect(counts.get(seed)).toBe(1)
    expect(Math.max(...counts.values())).toBe(1)
    for (const [first, last] of pieces) expect(last - first).toBeLessThan(50)
    // The next invocation finds no missing seeds.
    expect([...gaps([3, 260], disjoint(lines(...spans, ...pieces)), 50)]).toEqual([])
  })

  it('are formatted as ranges that omit the seeds that were not run', () =>
    expect(spansText(lines([101, 150], [1, 50], [51, 60]))).toBe('1 to 60, 101 to 150'))
})

describe('a resumed swarm', () => {
  const mine = { ...key, sources: fingerprint() }
  const violation = { checker: 'accuracy', atMs: 5, node: 'node-00001', what: 'dead, they said' }

  /**
   * Runs the swarm with a results file that already has these entries, at one node-hour per seed, and returns its
   * output.
   */
  async function outcome(entries: readonly Partial<SwarmResults>[], ...args: string[]): Promise<[number, string]> {
    const file = newFile()
    readResults(file, mine)
    for (const each of entries) {
      const [first, last] = each.seeds!
      appendResults(file, { ...emptyEntry(mine), nodeHours: last - first + 1, ...each })
    }
    const log = vi.spyOn(console, 'log').mockImplementation(() => {})
    const status = await run(['--nodes', '20', '--ledger', file, ...args])
    return [status, log.mock.calls.join('\n')]
  }

  it('counts each seed once', async () => {
    const [, text] = await outcome([{ seeds: [1, 20] }, { seeds: [1, 50] }, { seeds: [51, 60] }], '--seeds', '60')
    expect(text).toContain('60.0 node-hours, 0 events, seeds 1 to 60,')
  })

  it('prints the replay command for an earlier failure', async () => {
    const breaks = [{ seed: 7, violation }]
    const [status, text] = await outcome([{ seeds: [1, 50], breaks }], '--seeds', '50', '--shrink', '0')
    expect(status).toBe(1)
    expect(text).toContain('seed 7 broke accuracy at 5.000 ms, node-00001: dead, they said')
    expect(text).toContain('npm run simulate -- replay --seed 7 --profile improved --nodes 20')
    expect(text).toContain('\nFAIL npm run simulate -- swarm --from 7 --seeds 1 --profile improved --nodes 20\n')
    expect(text).toMatch(/\n49 passed, 1 failed$/)
  })

  it('does not report a case as shrunk when no smaller case fails', async () => {
    const breaks = [{ seed: 7, violation }]
    const [, text] = await outcome([{ seeds: [1, 50], breaks }], '--seeds', '50', '--shrink', '2')
    expect(text).not.toContain('shrunk')
    expect(text).toContain('{"seed":7,')
  })
})
