import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { plot } from '@hearsay/test-kit/reports/plot.ts'
import { figure, table } from '@hearsay/test-kit/reports/table.ts'
import { afterEach, describe, expect, it } from 'vitest'
import { sourcesOf } from '../src/evidence/commit.ts'
import { KeptRuns } from '../src/evidence/kept-runs.ts'
import { readOptions } from '../src/evidence/options.ts'
import { type Evidence, holds, writeEvidence, writeFullReport } from '../src/evidence/page.ts'
import { job, runAll } from '../src/evidence/pool.ts'
import { digest } from '../src/evidence/run-log.ts'
import { subjects } from '../src/evidence/subjects.ts'
import { standing } from '../src/evidence/verdict.ts'

const folders: string[] = []
afterEach(() => {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true })
})

const evidence = (more: Partial<Evidence> = {}): Evidence => ({
  id: 'e23',
  title: 'Nothing',
  about: 'About nothing.',
  command: 'npm run simulate -- address-change',
  parameters: [['n', '3']],
  tables: [{ heading: 'Figures', columns: ['n', 'published'], rows: [[3, undefined]] }],
  plots: [{ name: 'all', caption: 'All', svg: '<svg/>' }],
  checks: [{ what: 'mean', found: 1, low: 0.5, high: 1.5 }],
  targets: [{ what: 'p99', found: 2, target: '≤ 1', met: false }],
  notes: ['A reason.'],
  traces: [['n = 3', 'abc']],
  ...more,
})

describe('tables', () => {
  it('align numbers to the right and names to the left, and show a missing number as –', () => {
    const lines = table(
      [{ heading: 'name', align: 'left' }, 'value'],
      [
        ['a|b', 1.23456],
        ['c', undefined],
      ],
    ).split('\n')
    expect(lines).toEqual(['| name | value |', '| ---- | ----: |', '| a\\|b |  1.23 |', '| c    |     – |'])
  })

  it.each([
    [0, '0'],
    [1234.5, '1235'],
    [12.345, '12.3'],
    [0.001234, '0.00123'],
    [0.0000012, '1.20e-6'],
    [Number.NaN, '–'],
    [-2, '-2.00'],
  ])('write %d as %s', (value, text) => expect(figure(value)).toBe(text))
})

describe('tolerance checks', () => {
  const band = { what: '', low: 1, high: 2 }
  it('pass if the measurement is within the tolerance range, or its confidence interval overlaps the range', () => {
    expect(standing({ ...band, found: 2 })).toBe('inside')
    expect(standing({ ...band, found: 2.1 })).toBe('OUTSIDE')
    expect(standing({ ...band, found: 2.1, interval: { low: 1.9, high: 2.3 } })).toBe('within its interval')
    expect(standing({ ...band, found: 2.5, interval: { low: 2.2, high: 2.8 } })).toBe('OUTSIDE')
    expect(standing({ ...band, found: 0.5, interval: { low: 0.2, high: 0.8 } })).toBe('OUTSIDE')
    expect(standing({ ...band, found: Number.NaN })).toBe('OUTSIDE')
  })

  it('fail an experiment if a measurement is out of tolerance, or encoding the messages changes a trace', () => {
    expect(holds(evidence())).toBe(true)
    expect(holds(evidence({ checks: [{ ...band, found: 3 }] }))).toBe(false)
    expect(holds(evidence({ bytes: [{ cell: '', byReference: 'a', asBytes: 'a' }] }))).toBe(true)
    expect(holds(evidence({ bytes: [{ cell: '', byReference: 'a', asBytes: 'b' }] }))).toBe(false)
  })
})

describe('the source list that identifies a run', () => {
  const source = join(import.meta.dirname, '..', 'src')
  const experiments = [...subjects.values()]

  it.each(experiments)('includes all packages that experiment %s imports', (id) => {
    const text = readdirSync(join(source, id)).map((file) => readFileSync(join(source, id, file), 'utf8'))
    const packages = text.flatMap((each) =>
      Array.from(each.matchAll(/from '@hearsay\/(?!test-kit)(\w+)/g), ([, name]) => name),
    )
    expect(sourcesOf(id)).toEqual(
      expect.arrayContaining(packages.map((name) => expect.stringMatching(`^packages/(.+/)?${name}/src$`))),
    )
  })
})

describe('evidence pages', () => {
  it('contain tables, plots and check results, and are listed in the index with their result', () => {
    const folder = mkdtempSync(join(tmpdir(), 'evidence-'))
    folders.push(folder)
    writeEvidence(folder, evidence())
    writeEvidence(folder, evidence({ id: 'e9', title: 'Less', checks: [{ what: 'mean', found: 9, low: 0, high: 1 }] }))
    const page = readFileSync(join(folder, 'address-change.md'), 'utf8')
    for (const part of ['# Nothing', '1 of 1 bands hold', '![All](address-change-all.svg)', '## Figures', 'A reason.'])
      expect(page).toContain(part)
    expect(readFileSync(join(folder, 'mass-join.md'), 'utf8')).toContain('OUTSIDE')
    const rows = readFileSync(join(folder, 'README.md'), 'utf8')
      .split('\n')
      .filter((line) => line.startsWith('| ['))
    expect(rows[0]).toContain('[Less](mass-join.md)')
    expect(rows[0]).toContain('0 of 1 bands hold')
    expect(rows[1]).toContain('[Nothing](address-change.md)')
    expect(readFileSync(join(folder, 'address-change-all.svg'), 'utf8')).toBe('<svg/>')
  })

  it('leave unselected rows and tables, the checks that are inside their bands and the traces to the full report', () => {
    const folder = mkdtempSync(join(tmpdir(), 'evidence-'))
    folders.push(folder)
    const tables: Evidence['tables'] = [
      { heading: 'Main', columns: ['n'], rows: [['shown'], ['omitted']], onPage: ([n]) => n === 'shown' },
      { heading: 'Details', columns: ['n'], rows: [[1]], onPage: false },
    ]
    writeEvidence(folder, evidence({ tables }))
    const page = readFileSync(join(folder, 'address-change.md'), 'utf8')
    const full = readFileSync(writeFullReport(folder, evidence({ tables })), 'utf8')
    const parts = ['shown', 'omitted', '## Details', '| mean', '| abc']
    expect(parts.filter((part) => page.includes(part))).toEqual(['shown'])
    expect(parts.filter((part) => full.includes(part))).toEqual(parts)
  })
})

describe('cached runs', () => {
  const folder = (): string => {
    folders.push(mkdtempSync(join(tmpdir(), 'evidence-')))
    return folders.at(-1)!
  }

  it('are looked up by their parameters and commit', () => {
    const out = folder()
    new KeptRuns(out, 'e23', 'abc123').add({ seed: 1 }, { waits: [Number.NaN, undefined, 2], trace: 'x' })
    const [file] = readdirSync(out)
    // Simulates a process that exited while writing the next line.
    appendFileSync(join(out, file!), '{"seed":2}\tAAAA')
    const again = new KeptRuns<object, object>(out, 'e23', 'abc123')
    expect(again.get({ seed: 1 })).toEqual({ waits: [Number.NaN, undefined, 2], trace: 'x' })
    expect(again.get({ seed: 2 })).toBeUndefined()
    again.add({ seed: 3 }, { trace: 'y' })
    expect(new KeptRuns(out, 'e23', 'abc123').get({ seed: 3 })).toEqual({ trace: 'y' })
    expect(new KeptRuns(out, 'e23', 'abc124').get({ seed: 1 })).toBeUndefined()
  })

  it.each(['abc123+', 'unknown', undefined])('are not stored for the commit %s', (commit) => {
    const out = folder()
    new KeptRuns(out, 'e23', commit).add({ seed: 1 }, 1)
    expect(readdirSync(out)).toEqual([])
  })
})

describe('plots', () => {
  const svg = plot({
    title: 'a < b',
    x: { label: 'n', logarithmic: true },
    y: { label: 's', min: 0, max: 10 },
    series: [
      {
        name: 'ours',
        points: [
          [1, 0],
          [10, 5],
          [100, 10],
        ],
      },
      {
        name: 'seen',
        points: [
          [0, 5],
          [100, 0],
        ],
        style: 'points',
      },
      {
        name: 'model',
        points: [
          [1, 1],
          [100, 1],
        ],
        style: 'model',
      },
    ],
  })

  it('space decades evenly on a logarithmic axis, and omit points that cannot be plotted', () => {
    expect(svg).toContain('M70 330L405 185L740 40')
    // 0 cannot be plotted on a logarithmic axis, which leaves one dot in the plot and one in the legend.
    expect(svg.match(/<circle [^>]*r="3.2"/g)).toHaveLength(2)
    expect(svg).toContain('a &lt; b')
    expect(svg).toContain('stroke-dasharray')
  })

  it('have valid coordinates', () => expect(svg).not.toMatch(/NaN|Infinity|undefined/))
})

describe('pooled runs', () => {
  const squares = job('test-squares', (value: number) => {
    if (value < 0) throw new Error('no')
    return value * value
  })

  it('return results in order, and report each one', async () => {
    const told: number[] = []
    expect(await runAll(squares, [1, 2, 3], 0, (index, result) => told.push(index, result))).toEqual([1, 4, 9])
    expect(told).toEqual([0, 1, 1, 4, 2, 9])
  })

  it('fail when a job fails', () => expect(runAll(squares, [1, -1], 0)).rejects.toThrow('no'))

  it('have digests that depend on every hash and on their order', () => {
    expect(digest(['a', 'b'])).toMatch(/^[0-9a-f]{16}$/)
    expect(digest(['a', 'b'])).not.toBe(digest(['b', 'a']))
  })
})

describe('evidence pages', () => {
  const published = join(import.meta.dirname, '../../../measurements/experiments')

  it.each([[[]], [['--workers', '1']], [['--share', '10']]])('are published after a complete run: %j', (args) =>
    expect(readOptions(args).pages).toBe(published),
  )

  it.each([[['--smoke']], [['--share', '0.02']], [['--share', '0.99']], [['--smoke', '--share', '10']]])(
    'are not published after a partial run: %j',
    (args) => expect(readOptions(args).pages).toContain(join('tests/simulations/random/out')),
  )
})
