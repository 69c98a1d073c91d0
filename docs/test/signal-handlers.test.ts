// Goal: a sample or an example that leaves on a signal reports a rejection in one line, and exits with a failure status.
// Method: reads their text. quick-start.test.ts runs one of them.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageFolders } from '@hearsay/bootstrap/package-folders.mjs'
import { expect, it } from 'vitest'

const root = join(import.meta.dirname, '..', '..')
const read = (file: string): string => readFileSync(join(root, file), 'utf8')
const find = (...patterns: string[]): string[] => globSync(patterns, { cwd: root })

/** A signal, a framework's hook that a signal runs, or the function that the ingesters' handlers share. */
const STOPS = /'SIG(INT|TERM)'|'onClose'|onApplicationShutdown\(|const leave =/
/** A member's leave, and the text after it. */
const LEAVE = /\b(?:node|memberlist)\s*\.leave\(\)(?=([\s\S]{0,200}))/g
const PRINTS_AND_FAILS = String.raw`console\.error\(error\.message\).*\s+process\.exitCode = 1`
const REPORTS = [
  new RegExp(String.raw`^\.catch\(\(error\) => \{\s+${PRINTS_AND_FAILS}`),
  /^\.catch\(reportFailure\)/,
  /^\.then\(\n.*\n.*error\.message.*exit\(1\)/,
  // The last statement of a module, whose rejection Node.js reports with its stack.
  /^\n```$/,
]

const readmes = packageFolders(root).map((folder) => `${folder}/README.md`)
const pages = find('README.md', 'docs/*.md', 'docs/reference/*.md', 'examples/*/README.md', ...readmes)
const samples = [
  // Code blocks, and code within a sentence.
  ...pages.flatMap((file) =>
    (read(file).match(/^```\w*\n[\s\S]*?^```$|`[^`\n]+`/gm) ?? []).map((code) => ({ file, code })),
  ),
  ...find('examples/*/src/**/*.js').map((file) => ({ file, code: read(file) })),
]

it('no sample drops the rejection of a leave that a signal starts', () => {
  const leaves = samples
    .filter(({ code }) => STOPS.test(code))
    .flatMap(({ file, code }) => Array.from(code.matchAll(LEAVE), ([, after = '']) => ({ file, after })))
  expect(leaves.length).toBeGreaterThan(15)
  expect(leaves.filter(({ after }) => !REPORTS.some((report) => report.test(after)))).toEqual([])
})

it('every reportFailure prints only the message, and sets the exit status', () => {
  const defining = samples.filter(({ code }) => code.includes('function reportFailure'))
  expect(defining).not.toEqual([])
  for (const { code } of defining)
    expect(code).toMatch(new RegExp(String.raw`reportFailure\(error\) \{\s+${PRINTS_AND_FAILS}`))
})
