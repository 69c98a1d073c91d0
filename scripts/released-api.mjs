// Compares the packages with each release. Every name can still be imported from the same place, as a value where it
// was one, with the members that it had. Whatever a program could pass in is still accepted (accepted-inputs.mjs).
//
//   node scripts/released-api.mjs                 fails for each thing that is missing; needs no git history
//   node scripts/released-api.mjs --record NAME   writes tests/released/api/NAME.json from that release in git history

import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { parseArgs } from 'node:util'
import ts from 'typescript'
import { isChangedLater, laterMembers } from '../tests/released/later-members.mjs'
import { rejectedInputs } from './accepted-inputs.mjs'
import { root } from './lock.mjs'
import { published } from './packages/published.mjs'
import { declared, isInternal, isOwn, publicApi } from './public-api.mjs'
import { git, RELEASED_COMMITS, RELEASES } from './releases.mjs'
import { typeGraph } from './type-graph.mjs'

const snapshotOf = (release) => join(root, 'tests', 'released', 'api', `${release}.json`)
const { values } = parseArgs({ options: { record: { type: 'string' } } })
if (values.record === undefined) check()
else record(values.record)

function check() {
  const today = publicApi()
  const api = readApi(today)
  const graph = graphOf(today)
  const problems = RELEASES.flatMap((release) => {
    const { exports, ...released } = JSON.parse(readFileSync(snapshotOf(release), 'utf8'))
    const rejected = rejectedInputs(released, graph, (name) => laterMembers(release, name))
    const newlyRejected = rejected.filter((problem) => !isChangedLater(release, problem))
    return [...compare(exports, api), ...newlyRejected].map((problem) => `${release}: ${problem}`)
  })
  for (const problem of problems) console.error(problem)
  console.log(`released API: ${RELEASES.length} releases, ${problems.length} problems`)
  process.exitCode = problems.length > 0 ? 1 : 0
}

function record(release) {
  if (!RELEASES.includes(release)) throw new Error(`${release} is not a release: add it to scripts/releases.mjs first`)
  const checkout = checkOut(release)
  const then = publicApi(checkout)
  // Internal entry points may change in any release. Only the snapshot of 46ded5b has them.
  for (const entry of then.exports.keys())
    if (entry.endsWith('/internal') && release !== '46ded5b') then.exports.delete(entry)
  const { roots, objects } = graphOf(then)
  const rootLines = Object.entries(roots).map(([name, type]) => `"${name}": ${JSON.stringify(type)}`)
  const lines = objects.map((object) => JSON.stringify(object)).join(',\n')
  const exports = JSON.stringify(readApi(then), null, 1)
  writeFileSync(
    snapshotOf(release),
    `{"exports": ${exports},\n"roots": {\n${rootLines.join(',\n')}\n},\n"objects": [\n${lines}\n]}\n`,
  )
  rmSync(checkout, { recursive: true })
}

/** The packages of a release, with today's third-party dependencies. */
function checkOut(release) {
  const input = git('archive', RELEASED_COMMITS[release], 'packages', 'apps')
  const checkout = join(root, 'tests', 'released', '.build', `api-${release}`)
  rmSync(checkout, { recursive: true, force: true })
  mkdirSync(checkout, { recursive: true })
  execFileSync('tar', ['-x', '-C', checkout], { input })
  for (const { folder } of published(checkout)) {
    const installed = join(root, relative(checkout, folder), 'node_modules')
    if (existsSync(installed)) symlinkSync(installed, join(folder, 'node_modules'), 'junction')
  }
  return checkout
}

function graphOf({ checker, exports }) {
  const all = Array.from(exports).flatMap(([entry, symbols]) =>
    symbols.map((exported) => [`${entry} ${exported.name}`, declared(checker, exported)]),
  )
  const values = all.filter(([, { flags }]) => flags & ts.SymbolFlags.Value)
  return typeGraph(checker, values)
}

/** `{ '@hearsay/kv/contract': { ValueType: { value: false, members: { merge: 'needed' } } } }` */
function readApi({ checker, exports }) {
  return Object.fromEntries(
    Array.from(exports, ([name, symbols]) => [
      name,
      Object.fromEntries(symbols.map((symbol) => [symbol.name, describe(checker, symbol)])),
    ]),
  )
}

function describe(checker, exported) {
  const symbol = declared(checker, exported)
  const isValue = Boolean(symbol.flags & ts.SymbolFlags.Value) && !isTypeOnly(exported)
  const description = { value: isValue }
  if (symbol.flags & ts.SymbolFlags.Type) {
    const members = membersOf(checker, checker.getDeclaredTypeOfSymbol(symbol))
    if (members) description.members = members
  }
  if (isValue) {
    const type = checker.getTypeOfSymbol(symbol)
    const [construct] = type.getConstructSignatures()
    const [call] = type.getCallSignatures()
    const signature = construct ?? call
    if (signature) description.parameters = signature.minArgumentCount
    if (!call || construct) {
      const statics = membersOf(checker, type)
      if (statics) description.statics = statics
    }
  }
  return description
}

/** Whether the symbol is exported by `export type { … }` or `export { type … }`. */
function isTypeOnly(symbol) {
  const [declaration] = symbol.declarations ?? []
  return Boolean(
    declaration &&
      ts.isExportSpecifier(declaration) &&
      (declaration.isTypeOnly || declaration.parent.parent.isTypeOnly),
  )
}

/** Returns the members of an object type that this project declares, and whether each is required. */
function membersOf(checker, type) {
  if (!(type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection))) return undefined
  const own = checker
    .getPropertiesOfType(type)
    .filter(
      (property) =>
        isOwn(property) && !isInternal(property) && !property.name.startsWith('__#') && !property.name.startsWith('#'),
    )
  if (own.length === 0) return undefined
  const entries = own.map((property) => [
    property.name.replace(/^__(@\w+)@\d+$/, '$1'),
    property.flags & ts.SymbolFlags.Optional ? 'optional' : 'needed',
  ])
  return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)))
}

function compare(released, now) {
  const problems = []
  for (const [entry, names] of Object.entries(released)) {
    if (!now[entry]) problems.push(`${entry}: the entry point is gone`)
    else
      for (const [name, was] of Object.entries(names))
        problems.push(...differences(`${entry} ${name}`, was, now[entry][name]))
  }
  return problems
}

/** Whether the member is a brand symbol, which only distinguishes types. Programs cannot access it. */
function isBrand(member) {
  return member.startsWith('@') && !(member.slice(1) in Symbol)
}

function differences(name, was, is) {
  if (!is) return [`${name}: is not exported any more`]
  const problems = []
  if (was.value && !is.value) problems.push(`${name}: was a value, and is only a type`)
  if (was.parameters !== undefined && is.parameters > was.parameters)
    problems.push(`${name}: needs ${is.parameters} arguments, and needed ${was.parameters}`)
  for (const kind of ['members', 'statics']) {
    for (const member of Object.keys(was[kind] ?? {}))
      if (!is[kind]?.[member] && !isBrand(member)) problems.push(`${name}.${member}: is gone`)
    // Types that applications construct must not gain required members.
    if (/Options|Config|Delegate|Init$/.test(name))
      for (const [member, need] of Object.entries(is[kind] ?? {}))
        if (need === 'needed' && was[kind] && was[kind][member] !== 'needed')
          problems.push(`${name}.${member}: has to be given now`)
  }
  return problems
}
