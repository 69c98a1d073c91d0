// Goal: the two pages on the differences from memberlist list each difference once and name every switch, and the
// defaults, limits and tests that they cite exist.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { faithful, improved, lan } from '@hearsay/membership'
import { describe, expect, it } from 'vitest'

const root = join(import.meta.dirname, '..', '..')
const reference = readFileSync(join(root, 'docs/reference/differences.md'), 'utf8')
const page = readFileSync(join(root, 'docs/contributing/differences.md'), 'utf8')

/** Cells of the rows of a table that begins with this heading. */
function rows(text: string, heading: string): string[][] {
  const lines = text.slice(text.indexOf(heading)).split('\n')
  const end = lines.findIndex((line) => !line.startsWith('|'))
  return lines.slice(2, end).map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  )
}
const observable = rows(reference, '| number | memberlist |')
const described = [...observable, ...rows(page, '| number | memberlist |')].sort(([a], [b]) => Number(a) - Number(b))
const differences = rows(page, '| number | visible to |')
const quoted = (text: string): string[] => [...text.matchAll(/`([^`]+)`/g)].map((match) => match[1]!)
const testFiles = (row: readonly string[]): string[] =>
  quoted(row.at(-1)!)
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => (name.includes('/') ? name : `packages/membership/test/${name}`))

describe('the differences from memberlist', () => {
  it('numbers its rows consecutively, and has no empty cell', () => {
    expect(differences.length).toBeGreaterThan(50)
    expect(differences.map(([number]) => Number(number))).toEqual(differences.map((_, at) => at + 1))
    for (const row of differences) {
      expect(row).toHaveLength(4)
      for (const cell of row) expect(cell, row[0]).not.toBe('')
    }
  })

  it('describes each difference once, and those that users can observe in the reference', () => {
    expect(described.map(([number]) => number)).toEqual(differences.map(([number]) => number))
    const visible = differences.filter(([, seen]) => !seen!.startsWith('neither'))
    expect(observable.map(([number]) => number)).toEqual(visible.map(([number]) => number))
  })

  it('names every switch, and gives its default in each difference that it controls', () => {
    for (const key of Object.keys(improved) as (keyof typeof improved)[]) {
      expect([improved[key], faithful[key]]).toEqual([true, false])
      const controlled = described.filter((row) => quoted(row[3]!).includes(key)).map(([number]) => number)
      expect(controlled, key).not.toEqual([])
      expect(differences.filter((row) => row[2]!.includes(`\`${key}\`, on`)).map(([number]) => number)).toEqual(
        controlled,
      )
    }
  })

  it('states the actual defaults for the gossip user share and for rejoining', () => {
    expect(differences[28]![2]).toContain(`${lan.gossip.userShare}`)
    expect(differences[35]![2]).toContain(
      `${lan.rejoin.intervalMs / 1000} s for ${lan.rejoin.forgetAfterMs / 3_600_000} h`,
    )
  })

  it('names only limits that the sources export', () => {
    const sources = ['membership', 'wire', 'transport']
      .flatMap((name) =>
        readdirSync(join(root, 'packages', name, 'src'), { recursive: true, encoding: 'utf8' }).map((file) =>
          join('packages', name, 'src', file),
        ),
      )
      .filter((file) => file.endsWith('.ts'))
      .map((file) => readFileSync(join(root, file), 'utf8'))
      .join('\n')
    const bounds = quoted(page).filter((text) => /^[A-Z][A-Z0-9_]+$/.test(text))
    expect(bounds.length).toBeGreaterThan(10)
    for (const bound of bounds) expect(sources, bound).toContain(`export const ${bound} =`)
  })

  it('cites existing test files and an existing test title for each difference', () => {
    for (const row of differences) {
      const files = testFiles(row)
      expect(files.length, row[0]).toBeGreaterThan(0)
      for (const file of files) expect(existsSync(join(root, file)), file).toBe(true)
    }
    for (const row of differences) {
      const title = /: “([^”]+)”/.exec(row.at(-1)!)?.[1]
      const texts = testFiles(row).map((file) => readFileSync(join(root, file), 'utf8'))
      expect(title, row[0]).toBeDefined()
      expect(
        texts.some((text) => text.includes(title!)),
        `${row[0]}: ${title}`,
      ).toBe(true)
    }
  })

  it('states the interop coverage of each difference that is visible to a Go peer', () => {
    const visible = differences.filter(([, seen]) => seen!.startsWith('a Go peer'))
    expect(visible).not.toEqual([])
    for (const [div, , , shown] of visible)
      expect(shown, div).toMatch(/Go: (every suite|not shown|not automated|`tests\/programs\/interop\/test\/)/)
  })

  it('is linked from compatibility.md and protocol.md', () => {
    for (const file of ['docs/compatibility.md', 'docs/reference/protocol.md'])
      expect(readFileSync(join(root, file), 'utf8'), file).toContain('differences.md')
  })
})
