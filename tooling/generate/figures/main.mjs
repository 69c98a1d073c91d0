// Repeats measurements, and rewrites their pages in tests/measurements and the tables that quote them.
//
//   npm run figures                       the group "quoted"
//   npm run figures -- cost simulated     parts and groups, in this order
//   npm run figures -- --list [NAMES]     prints the parts, and runs nothing

import { statSync } from 'node:fs'
import { join } from 'node:path'
import { aligned } from '@hearsay/bench/src/table.mjs'
import { root } from '../../bootstrap/checkout.mjs'
import { run, runAttached } from '../../bootstrap/commands.mjs'
import { measure } from './measure.mjs'
import { groupsOf, parts } from './parts.mjs'

const isListing = process.argv.includes('--list')
const names = process.argv.slice(2).filter((argument) => argument !== '--list')
if (names.length === 0) names.push(isListing ? 'all' : 'quoted')
const selected = [...new Set(names.flatMap(partsNamed))]

if (isListing) print(selected.map((part) => [part.name, groupsOf(part).join(', '), part.command.join(' ')]))
else {
  const results = []
  for (const part of selected) results.push(await renew(part))
  console.log()
  for (const { name, missed } of results) for (const line of missed) console.log(`${name}: ${line}`)
  print(results.map(({ name, minutes, result }) => [name, `${minutes.toFixed(1)} min`, result]))
  runAttached(process.execPath, ['tooling/generate/quotes.mjs'])
}

/** @param {string} name */
function partsNamed(name) {
  const found = parts.filter((part) => part.name === name || groupsOf(part).includes(name))
  if (found.length > 0) return found
  console.error(`figures: unknown part "${name}"; npm run figures -- --list names the parts and their groups`)
  process.exit(2)
}

/**
 * Runs one part, and returns its result and missed aims. A failure sets the exit status, and lets the other parts run.
 *
 * @param {import('./parts.mjs').Part} part
 */
async function renew({ name, folder, command, env, missesBands }) {
  console.log(`figures: measuring ${name} …`)
  const page = join(root, 'tests', 'measurements', folder, `${name}.md`)
  const modifiedAt = () => statSync(page, { throwIfNoEntry: false })?.mtimeMs
  const before = modifiedAt()
  const started = performance.now()
  const { status, missed } = await measure('npm', ['run', '-s', command[0], '--', ...command.slice(1)], {
    cwd: root,
    env: { ...process.env, ...env },
  })
  const isWritten = modifiedAt() !== before
  if (isWritten) run('biome', ['format', '--write', '--no-errors-on-unmatched', page], root)
  const hasPassed = isWritten && (status === 0 || (missesBands && status === 1))
  if (!hasPassed) process.exitCode = 1
  const result = hasPassed ? 'renewed' : isWritten ? 'renewed, but FAILED a check' : 'FAILED, not renewed'
  return { name, minutes: (performance.now() - started) / 60_000, result, missed }
}

/** @param {string[][]} rows */
function print(rows) {
  for (const line of aligned(rows, () => false)) console.log(line.trimEnd())
}
