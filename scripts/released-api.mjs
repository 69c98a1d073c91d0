// Compares what the packages export with what they exported when they were released: every name can still be imported from
// the same place, as a value where it was one, with the members it had, and no option has become mandatory.
//
//   node scripts/released-api.mjs                 fails for each thing that is missing
//   node scripts/released-api.mjs --record NAME   writes tests/released/api/NAME.json from the sources as they are

import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import ts from 'typescript'
import { root } from './lock.mjs'
import { declared, isOwn, publicApi } from './public-api.mjs'

const folder = join(root, 'tests', 'released', 'api')
const { record } = parseArgs({ options: { record: { type: 'string' } } }).values
const api = readApi()
if (record) writeFileSync(join(folder, `${record}.json`), `${JSON.stringify(api, null, 1)}\n`)
else {
  const problems = readdirSync(folder).flatMap((file) =>
    compare(JSON.parse(readFileSync(join(folder, file), 'utf8')), api).map((problem) => `${file}: ${problem}`),
  )
  for (const problem of problems) console.error(problem)
  console.log(
    `released API: ${problems.length === 0 ? 'everything is still there' : `${problems.length} things are missing`}`,
  )
  process.exitCode = problems.length > 0 ? 1 : 0
}

/** `{ '@hearsay/kv/contract': { ValueType: { value: false, members: { merge: 'needed' } } } }` */
function readApi() {
  const { checker, exports } = publicApi()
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

/** Exported by `export type { … }` or `export { type … }`. */
function isTypeOnly(symbol) {
  const [declaration] = symbol.declarations ?? []
  return Boolean(
    declaration &&
      ts.isExportSpecifier(declaration) &&
      (declaration.isTypeOnly || declaration.parent.parent.isTypeOnly),
  )
}

/** Names of an object type that this project declares, and whether each has to be given. */
function membersOf(checker, type) {
  if (!(type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection))) return undefined
  const own = checker
    .getPropertiesOfType(type)
    .filter((property) => isOwn(property) && !property.name.startsWith('__#') && !property.name.startsWith('#'))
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

/** A symbol of ours that only tells types apart. No program can use it as a member. */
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
    // What a program writes itself must not have to say more than before.
    if (/Options|Config|Delegate|Init$/.test(name))
      for (const [member, need] of Object.entries(is[kind] ?? {}))
        if (need === 'needed' && was[kind] && was[kind][member] !== 'needed')
          problems.push(`${name}.${member}: has to be given now`)
  }
  return problems
}
