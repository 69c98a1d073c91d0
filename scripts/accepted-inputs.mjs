// Checks that whatever a program could pass to a release is still accepted.
//
// It walks two type graphs side by side from the exported values, and tracks who supplies each value. The direction
// reverses at every parameter: a program supplies an option that is a callback, and its result, but hearsay supplies
// the callback's arguments. Only what the program supplies is restricted, so the rest may gain members.

import { ANY_KEY } from './type-graph.mjs'

/**
 * Returns a line for each input that `released` accepted and `today` does not. Both are results of `typeGraph`.
 * `excused(name)` lists the members that the type of that name may require nevertheless.
 */
export function rejectedInputs(released, today, excused = () => []) {
  const problems = []
  const pairs = new Map()
  for (const [name, type] of Object.entries(released.roots)) visit(type, today.roots[name] ?? [], name, false)
  // Iteration also visits the pairs that are found on the way, so each is reported once, under its shortest path.
  for (const pair of pairs.values()) compareObjects(...pair)
  return problems

  function visit(wasType, isType, path, isInput) {
    if (isType.includes('any') || isType.includes('void')) return
    for (const variant of wasType) {
      if (!isObject(variant)) {
        if (isInput && !acceptsPrimitive(isType, variant)) problems.push(`${path}: no longer accepts ${variant}`)
        continue
      }
      const was = released.objects[variant]
      const match = best(isType.filter(isObject), (index) => likeness(was, today.objects[index]))
      const key = `${variant} ${match} ${isInput}`
      if (match !== undefined && !pairs.has(key)) pairs.set(key, [was, today.objects[match], path, isInput])
      if (match === undefined && isInput && !isType.includes('object'))
        problems.push(`${path}: no longer accepts ${was.name ?? 'an object'}`)
    }
  }

  function compareObjects(was, is, path, isPassedIn) {
    // A program cannot copy or imitate a nominal type, so it passes in an object of today's hearsay.
    const isInput = isPassedIn && !was.isNominal
    if (isInput) problems.push(...newDemands(was, is, excused(was.name)).map((problem) => `${path}: ${problem}`))
    for (const [at, type] of (was.typeArguments ?? []).entries())
      if (is.typeArguments?.[at]) visit(type, is.typeArguments[at], `${path}<${at}>`, isInput)
    for (const [key, type] of membersOf(was)) if (has(is, key)) visit(type, is.members[key], `${path}.${key}`, isInput)
    for (const signature of was.signatures ?? []) {
      const match = best(is.signatures ?? [], (each) => signatureLikeness(signature, each))
      if (match) compareSignatures(signature, match, path, isInput)
    }
  }

  function compareSignatures(was, is, path, isInput) {
    if (!isInput && is.minimum > was.minimum)
      problems.push(`${path}: requires ${is.minimum} arguments instead of ${was.minimum}`)
    for (const [at, type] of was.parameters.entries())
      if (is.parameters[at]) visit(type, is.parameters[at], `${path}(argument ${at + 1})`, !isInput)
      else problems.push(`${path}: no longer has argument ${at + 1}`)
    visit(was.result, is.result, `${path}()`, isInput)
  }

  /** Scores how well two overloads correspond. Each member that a parameter has lost counts against it. */
  function signatureLikeness(was, is) {
    const outline = ({ objects }, type = []) =>
      String(type.map((each) => (isObject(each) ? objects[each].name : each)).sort())
    const isAlike = (wasType, isType) => outline(released, wasType) === outline(today, isType)
    const alike = was.parameters.filter((type, at) => is.parameters[at] && isAlike(type, is.parameters[at]))
    const namesIn = ({ objects }, { parameters }) =>
      parameters
        .flat()
        .filter(isObject)
        .flatMap((each) => membersOf(objects[each]).map(([key]) => key))
    const names = new Set(namesIn(today, is))
    const missing = namesIn(released, was).filter((key) => !names.has(key))
    return alike.length + Number(isAlike(was.result, is.result)) + Number(is.minimum <= was.minimum) - missing.length
  }
}

/** Returns what an object type asks of a program's value that it did not ask before. Ignores the members' types. */
function newDemands(was, is, excused) {
  if (is.isNominal) return [`accepts only a real ${is.name}, and no longer a copy or a test double`]
  if (is.typeArguments) return isLibrarySubtype(was.name, is.name) ? [] : [`now requires the type ${is.name}`]
  if (was.typeArguments) return []
  const required = requiredOf(is).filter((key) => !excused.includes(key))
  const wasRequired = requiredOf(was)
  return [
    ...(is.signatures && !was.signatures ? ['now requires a function'] : []),
    ...required.filter((key) => !wasRequired.includes(key)).map((key) => `now requires ${key}`),
    ...required
      .filter((key) => has(was, key) && is.inherited?.includes(key) && !was.inherited?.includes(key))
      .map((key) => `requires ${key}, which a spread copy no longer has`),
    ...(was.optional ?? []).filter((key) => !has(is, key)).map((key) => `no longer accepts ${key}`),
  ]
}

/** Scores how well two variants of a union correspond. Equal literal members, such as `kind`, weigh the most. */
function likeness(was, is) {
  const shared = membersOf(was).filter(([key]) => has(is, key))
  const tags = shared.filter(([key, type]) => type.every((each) => isLiteral(each) && is.members[key].includes(each)))
  const isSameSort = was.name === is.name && Boolean(was.signatures) === Boolean(is.signatures)
  return 100 * tags.length + shared.length + Number(isSameSort) - newDemands(was, is, []).length
}

function acceptsPrimitive(type, variant) {
  const widened = isLiteral(variant) ? typeof JSON.parse(variant) : variant.replace(' & brand', '')
  return type.includes(variant) || type.includes(widened)
}

const isLibrarySubtype = (was, is) =>
  [was, `Readonly${was}`, `${was}Like`].includes(is) || (is === 'Iterable' && /(Array|Set)$/.test(was))

const isObject = (variant) => typeof variant === 'number'

const isLiteral = (variant) => !isObject(variant) && /^(".*"|-?[\d.]+|true|false)$/.test(variant)

const membersOf = ({ members = {} }) => Object.entries(members)

const has = ({ members = {} }, key) => Object.hasOwn(members, key)

const requiredOf = ({ members = {}, optional = [] }) =>
  Object.keys(members).filter((key) => key !== ANY_KEY && !optional.includes(key))

function best(candidates, score) {
  if (candidates.length < 2) return candidates[0]
  const scores = candidates.map(score)
  return candidates[scores.indexOf(Math.max(...scores))]
}
