// Goal: docs/reference/differences.md lists each difference and each switch once, and the defaults, limits and tests
// that it cites exist.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { faithful, improved, lan } from '@hearsay/membership'
import { describe, expect, it } from 'vitest'

const root = join(import.meta.dirname, '..', '..')
const page = readFileSync(join(root, 'docs/reference/differences.md'), 'utf8')

/** Cells of the rows of a table that begins with this heading. */
function rows(heading: RegExp): string[][] {
  const lines = page.slice(page.search(heading)).split('\n')
  const end = lines.findIndex((line) => !line.startsWith('|'))
  return lines.slice(2, end).map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  )
}
const differences = rows(/\| number +\|/)
const switches = rows(/\| switch +\|/)
const quoted = (text: string): string[] => [...text.matchAll(/`([^`]+)`/g)].map((match) => match[1]!)
const testFiles = (row: readonly string[]): string[] =>
  quoted(row.at(-1)!)
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => (name.includes('/') ? name : `packages/membership/test/${name}`))

describe('docs/reference/differences.md', () => {
  it('numbers its rows consecutively, and has no empty cell', () => {
    expect(differences.length).toBeGreaterThan(50)
    expect(differences.map(([number]) => Number(number))).toEqual(differences.map((_, at) => at + 1))
    for (const row of differences) {
      expect(row).toHaveLength(6)
      for (const cell of row) expect(cell, row[0]).not.toBe('')
    }
  })

  it('lists every switch, and gives its default in each difference that it controls', () => {
    expect(switches.map(([name]) => quoted(name!)[0]).sort()).toEqual(Object.keys(improved).sort())
    for (const [name, , numbers] of switches) {
      const key = quoted(name!)[0] as keyof typeof improved
      expect([improved[key], faithful[key]]).toEqual([true, false])
      for (const [number] of numbers!.matchAll(/\d+/g)) {
        const row = differences[Number(number) - 1]!
        expect(row[4], `${number}`).toContain(`\`${key}\`, on`)
      }
    }
    // Conversely, a difference that names a switch must be listed under that switch in the first table.
    for (const [div, , , , decided] of differences)
      for (const key of Object.keys(improved).filter((each) => decided!.includes(`\`${each}\``)))
        expect(switches.find(([name]) => name === `\`${key}\``)![2]!.match(/\d+/g), div).toContain(div)
  })

  it('states the actual defaults for the gossip user share and for rejoining', () => {
    expect(differences[28]![4]).toContain(`${lan.gossip.userShare}`)
    expect(differences[35]![4]).toContain(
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
    const visible = differences.filter(([, , , seen]) => seen!.startsWith('a Go peer'))
    expect(visible).not.toEqual([])
    for (const [div, , , , , shown] of visible)
      expect(shown, div).toMatch(/Go: (every suite|not shown|not automated|`tests\/programs\/interop\/test\/)/)
  })

  it('is linked from compatibility.md and protocol.md', () => {
    for (const file of ['docs/compatibility.md', 'docs/reference/protocol.md'])
      expect(readFileSync(join(root, file), 'utf8'), file).toContain('differences.md')
  })
})
